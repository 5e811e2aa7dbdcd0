import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.neo4j.driver.AuthTokens;
import org.neo4j.driver.GraphDatabase;
import org.neo4j.driver.SessionConfig;
import org.neo4j.driver.TransactionConfig;

/** Counts a meeting of Ada with her friends, exactly once, and reads whom she knows. */
public class Friends {
  private static String setting(String name, String otherwise) {
    return System.getenv().getOrDefault(name, otherwise);
  }

  public static void main(String[] args) {
    var auth = AuthTokens.basic(setting("GRAFT_USER", "admin"), setting("GRAFT_PASSWORD", "73@TuGraph"));
    try (var driver = GraphDatabase.driver(setting("GRAFT_URI", "neo4j://127.0.0.2:7687"), auth);
        var session = driver.session(SessionConfig.forDatabase("default"))) {
      var once = TransactionConfig.builder()
          .withMetadata(Map.of("graft.idempotencyKey", UUID.randomUUID().toString())).build();
      // The driver repeats this even if the answer to its commit is lost. The key makes that safe.
      session.executeWriteWithoutResult(tx -> tx.run(
          """
          MERGE (p:Person {name: $name})
          WITH p UNWIND $friends AS friend
          MERGE (f:Person {name: friend}) MERGE (p)-[k:KNOWS]->(f)
          SET k.meetings = coalesce(k.meetings, 0) + 1
          """,
          Map.of("name", "Ada", "friends", List.of("Grace", "Edsger"))).consume(), once);

      List<String> friends = session.executeRead(tx -> tx.run(
          "MATCH (:Person {name: $name})-[:KNOWS]->(f) RETURN f.name AS friend ORDER BY friend DESC",
          Map.of("name", "Ada")).list(record -> record.get("friend").asString()));
      System.out.println("Ada knows " + String.join(", ", friends));
    }
  }
}
