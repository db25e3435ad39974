impl Locks {
    #[rpc(reply(is_held))]
    fn is_held(&self, lock: String) -> bool {}

    #[event]
    fn expire(&mut self, lock: String) {}
}
