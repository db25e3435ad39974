//! What each annotation and option of the macros means.

/// `method`
pub mod method {
    /// `rpc`
    pub mod rpc {
        /// `name`
        pub mod name {}
        /// `alias`
        pub mod alias {}
        /// `reply`
        pub mod reply {}
        /// `typed_error`
        pub mod typed_error {}
        /// `peers_only`
        pub mod peers_only {}
        /// `deny_unknown_fields`
        pub mod deny_unknown_fields {}
        /// `overrides`
        pub mod overrides {}
    }
    /// `message`
    pub mod message {
        pub use super::rpc::{alias, deny_unknown_fields, name, overrides, peers_only};
        /// `optional`
        pub mod optional {}
        /// `reliable`
        pub mod reliable {}
    }
    /// `every`
    pub mod every {
        /// `jitter`
        pub mod jitter {}
    }
    /// `event`
    pub mod event {}
    /// `init`
    pub mod init {}
    /// `loaded`
    pub mod loaded {}
    /// `shutdown`
    pub mod shutdown {}
    /// `fallback`
    pub mod fallback {}
    /// `status`
    pub mod status {}
    /// `invariant`
    pub mod invariant {}
}
/// `parameter`
pub mod parameter {
    /// `field`
    pub mod field {
        /// `rename`
        pub mod rename {}
        /// `alias`
        pub mod alias {}
        /// `default`
        pub mod default {}
        /// `flatten`
        pub mod flatten {}
        /// `with`
        pub mod with {}
        /// `serialize_with`
        pub mod serialize_with {}
        /// `deserialize_with`
        pub mod deserialize_with {}
        /// `skip_serializing_if`
        pub mod skip_serializing_if {}
    }
}
/// `block`
pub mod block {
    /// `node`
    pub mod node {
        pub use crate::annotations::method::rpc::{deny_unknown_fields, peers_only};
        /// `atomic`
        pub mod atomic {}
        /// `volatile`
        pub mod volatile {}
        /// `version`
        pub mod version {}
        /// `idempotency_ttl`
        pub mod idempotency_ttl {}
        /// `parts`
        pub mod parts {}
        /// `extends`
        pub mod extends {}
        /// `protocols`
        pub mod protocols {}
        /// `handlers`
        pub mod handlers {}
        /// `rename_all`
        pub mod rename_all {}
        /// `derive`
        pub mod derive {}
        /// `tokio`
        pub mod tokio {}
        /// `r#async`
        pub mod r#async {}
        /// `durable`
        pub mod durable {
            /// `rename`
            pub mod rename {}
            /// `on_due`
            pub mod on_due {}
            /// `index`
            pub mod index {}
        }
        /// `gossip`
        pub mod gossip {
            /// `interval`
            pub mod interval {}
            /// `peers`
            pub mod peers {}
            /// `durable`
            pub mod durable {}
            /// `on_change`
            pub mod on_change {}
            /// `same_role`
            pub mod same_role {}
            /// `timeout`
            pub mod timeout {}
            /// `message_bytes`
            pub mod message_bytes {}
            /// `buffer_bytes`
            pub mod buffer_bytes {}
            /// `rename`
            pub mod rename {}
        }
        /// `names`
        pub mod names {
            /// `payload`
            pub mod payload {}
            /// `event`
            pub mod event {}
            /// `client`
            pub mod client {}
            /// `handlers`
            pub mod handlers {}
        }
    }
    /// `handlers`
    pub mod handlers {
        pub use super::node::{r#async, deny_unknown_fields, derive, names, peers_only, rename_all};
    }
    /// `protocol`
    pub mod protocol {
        pub use super::node::{deny_unknown_fields, derive, names, peers_only, rename_all};
    }
    /// `crate_path`
    pub mod crate_path {}
}
