//! Permanent changes of a node, such as an upgrade or the loss of its disk.

/// A change of one node. Unlike other faults it has no end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
#[non_exhaustive]
pub enum NodeChange {
    /// The node restarts as its next version, with its storage.
    Upgrade,
    /// The node restarts as its previous version, with its storage.
    Downgrade,
    /// The node restarts with empty storage.
    DiskLoss,
    /// A spare node starts.
    Join,
    /// The node stops for good.
    Leave,
}

impl NodeChange {
    /// All changes.
    pub const ALL: &[Self] = &[Self::Upgrade, Self::Downgrade, Self::DiskLoss, Self::Join, Self::Leave];

    /// The name on the command line, in histories and in schedules.
    pub fn name(self) -> &'static str {
        match self {
            Self::Upgrade => "upgrade",
            Self::Downgrade => "downgrade",
            Self::DiskLoss => "disk-loss",
            Self::Join => "join",
            Self::Leave => "leave",
        }
    }

    /// Describes it, after the name of the node: `was upgraded`.
    pub(crate) fn past_tense(self) -> &'static str {
        match self {
            Self::Upgrade => "was upgraded",
            Self::Downgrade => "was downgraded",
            Self::DiskLoss => "lost its disk",
            Self::Join => "joined",
            Self::Leave => "left",
        }
    }
}
