trait Switch {
    /// Sets the brightness.
    #[rpc(peers_only)]
    fn dim(&mut self, level: u8);
}

/// A lamp.
impl Lamp {
    #[every(1s, jitter = 50ms)]
    #[inline]
    fn fade_out(&self) {}

    #[message]
    fn note(&self, #[field(default)] value: u8) {}
}

impl Switch for Lamp {
    fn dim(&self, level: u8) {}
}
