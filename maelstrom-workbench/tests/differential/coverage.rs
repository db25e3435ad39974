//! The features that the protocols have to cover. One counts when it has happened, not when it was generated.

use std::fmt;

macro_rules! features {
    ($($name:ident,)*) => {
        #[derive(Clone, Copy, Debug)]
        pub(crate) enum Feature {
            $($name,)*
        }

        const ALL: &[Feature] = &[$(Feature::$name,)*];
    };
}

features! {
    OneNode,
    TwoNodes,
    ThreeNodes,
    TwoClients,
    SyncHandlers,
    AsyncHandlers,
    FullDebug,
    OmittedField,
    FieldInMutex,
    NoDebug,
    ExactHash,
    FieldAcrossAwait,
    StorageAcrossAwait,
    ClockAcrossAwait,
    ContendedLock,
    Message,
    ReliableMessage,
    Gossip,
    Call,
    CallOnlyForPeers,
    CallTimeout,
    DetachedCall,
    DetachedCallInTransaction,
    IgnoredField,
    DeniedField,
    StoredReply,
    WaitingRetry,
    CutShortAttempt,
    RepeatedKeyOfNode,
    RetryOfRetainedKey,
    RetryWithDefaultTtl,
    DeferredReply,
    Storage,
    DurableField,
    LoadedField,
    Callback,
    UndoneHandler,
    DurableTimer,
    LoadedTimer,
    Conversion,
    WokenWaiter,
    WokenWatcher,
    WaitTimeout,
    OneShotTimer,
    RecurringTimer,
    Sleep,
    AwaitedTask,
    CancelledTask,
    ZeroDelay,
    LinKv,
    SeqKv,
    StaleAnswer,
    LinTso,
    ClockReading,
    StoredReading,
    StoredDeadline,
    SentTimestamp,
    UnixTimeAcrossKill,
    RepeatedTimers,
    Kill,
    Loss,
    Duplicate,
    QueuedMessage,
    FaultOfQueuedMessage,
    BrokenLink,
    LossByKill,
    KillBeforeSending,
    Recovery,
    RecoveryForClient,
    ValidVerdict,
    ViolatedInvariant,
    FailedScenario,
    ViolatedLiveness,
    ShortestCounterexample,
    ReducedSearch,
    TimedRun,
    TimedRunWithTimers,
    TimedRunWithKill,
    TimedRunWithUpgrade,
}

/// A set of features.
#[derive(Clone, Copy, Default)]
pub(crate) struct Features(u128);

/// The number of protocols with each feature.
pub(crate) struct Coverage([u64; ALL.len()]);

impl Features {
    pub(crate) fn insert(&mut self, feature: Feature) {
        self.0 |= 1 << feature as u32;
    }

    pub(crate) fn extend(&mut self, other: Self) {
        self.0 |= other.0;
    }

    pub(crate) fn contains(self, feature: Feature) -> bool {
        self.0 & (1 << feature as u32) != 0
    }
}

impl fmt::Debug for Features {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(ALL.iter().filter(|feature| self.contains(**feature))).finish()
    }
}

impl Coverage {
    pub(crate) fn add(&mut self, features: Features) {
        for (count, feature) in self.0.iter_mut().zip(ALL) {
            *count += u64::from(features.contains(*feature));
        }
    }

    pub(crate) fn missing(&self) -> Vec<Feature> {
        ALL.iter().copied().filter(|feature| self.0[*feature as usize] == 0).collect()
    }
}

impl Default for Coverage {
    fn default() -> Self {
        Self([0; ALL.len()])
    }
}

impl fmt::Display for Coverage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().zip(ALL).try_for_each(|(count, feature)| writeln!(f, "{count:>8} {feature:?}"))
    }
}
