//! Links to the manual, which every member serves on its HTTP port.

use crate::bolt::client::Client;
use crate::bolt::connection::Connection;
use crate::bolt::target::Address;

/// The server's texts name a page by this folder and the page's path.
const FOLDER: &str = "docs/";

/// The manual's address on the connection's member. None: the member is too old, or does not answer.
pub fn url_on(connection: &mut Connection) -> Option<String> {
    let settings = connection.ask("CALL dbms.clientConfig() YIELD name, value").ok()?;
    let setting =
        settings.iter().find(|row| row.first().and_then(|name| name.as_text()) == Some("graft.manual_url"))?;
    Some(with_host(setting.get(1)?.as_text()?, &connection.address))
}

/// Asks on a connection of its own, which neither waits for a leader nor disturbs a transaction.
pub fn url(client: &Client) -> Option<String> {
    let address = client.address().cloned().or_else(|| client.addresses().into_iter().next())?;
    url_on(&mut Connection::open(&address, client.login(), false).ok()?)
}

/// A member without an advertised host leaves the host empty.
fn with_host(url: &str, member: &Address) -> String {
    let address = member.to_string();
    let host = address.rsplit_once(':').map_or("", |(host, _)| host);
    url.replacen("://:", &format!("://{host}:"), 1)
}

/// Replaces the names of the manual's pages in the text with their addresses.
pub fn link(text: &str, url: Option<&str>) -> String {
    url.map_or_else(|| text.to_owned(), |url| text.replace(&format!(" {FOLDER}"), &format!(" {url}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_host_is_that_of_the_connection() {
        let member = Address { host: "::1".to_owned(), port: 7687 };
        assert_eq!(with_host("http://:7070/docs/", &member), "http://[::1]:7070/docs/");
        assert_eq!(with_host("https://db:443/docs/", &member), "https://db:443/docs/");
    }
}
