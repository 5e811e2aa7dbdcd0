import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import org.neo4j.driver.AuthTokens;
import org.neo4j.driver.GraphDatabase;
import org.neo4j.driver.SessionConfig;
import org.neo4j.driver.exceptions.ClientException;

/** Parameters, transactions and an error through the driver's HTTP mode. */
public class OverHttp {
  public static void main(String[] arguments) {
    var login = AuthTokens.basic(System.getenv("GRAFT_USER"), System.getenv("GRAFT_PASSWORD"));
    try (var driver = GraphDatabase.driver(System.getenv("GRAFT_URI"), login);
        var session = driver.session(SessionConfig.forDatabase("neo4j"))) {
      Map<String, Object> values =
          Map.of("i", Long.MAX_VALUE, "f", 0.5, "l", List.of(1L, 2L), "b", true, "d", LocalDate.of(2024, 2, 29));
      session.executeWriteWithoutResult(tx -> tx.run("CREATE (:OverHttp $v)", Map.of("v", values)).consume());
      try (var tx = session.beginTransaction()) {
        tx.run("CREATE (:OverHttp)").consume();
        tx.rollback();
      }
      var node = session.run("MATCH (n:OverHttp) RETURN n").single().get(0).asNode();
      System.out.println("same values: " + node.asMap().equals(values));
      try {
        session.run("RETURN 1 / $zero", Map.of("zero", 0)).consume();
      } catch (ClientException error) {
        System.out.println(error.code());
      }
    }
  }
}
