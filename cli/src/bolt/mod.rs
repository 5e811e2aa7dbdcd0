//! A Bolt client: values, connections, routing and retries.

pub mod client;
pub mod connection;
pub mod failure;
pub mod target;
pub mod tls;
pub mod token;
pub mod value;
