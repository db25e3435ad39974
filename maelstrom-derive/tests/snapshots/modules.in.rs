impl Raft {
    #[every(50ms)]
    fn heartbeat(&self) {}
}

impl Raft {
    #[message]
    fn resign(&mut self, term: u64) {}

    /// Starts an election.
    #[event]
    fn expire(&mut self, term: u64) {}
}
