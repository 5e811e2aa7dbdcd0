import java.util.List;
import java.util.Map;
import org.neo4j.driver.AuthTokens;
import org.neo4j.driver.GraphDatabase;
import org.neo4j.driver.SessionConfig;

/** Writes a few people and reads whom Ada knows. */
public class Friends {
  private static String setting(String name, String otherwise) {
    return System.getenv().getOrDefault(name, otherwise);
  }

  public static void main(String[] args) {
    var auth = AuthTokens.basic(setting("GRAFT_USER", "admin"), setting("GRAFT_PASSWORD", "73@TuGraph"));
    try (var driver = GraphDatabase.driver(setting("GRAFT_URI", "neo4j://127.0.0.2:7687"), auth);
        var session = driver.session(SessionConfig.forDatabase("default"))) {
      session.executeWriteWithoutResult(tx -> tx.run(
          """
          MERGE (p:Person {name: $name})
          WITH p UNWIND $friends AS friend
          MERGE (f:Person {name: friend}) MERGE (p)-[:KNOWS]->(f)
          """,
          Map.of("name", "Ada", "friends", List.of("Grace", "Edsger"))).consume());

      List<String> friends = session.executeRead(tx -> tx.run(
          "MATCH (:Person {name: $name})-[:KNOWS]->(f) RETURN f.name AS friend ORDER BY friend DESC",
          Map.of("name", "Ada")).list(record -> record.get("friend").asString()));
      System.out.println("Ada knows " + String.join(", ", friends));
    }
  }
}
