import java.util.ArrayList;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.neo4j.driver.AuthTokens;
import org.neo4j.driver.Driver;
import org.neo4j.driver.GraphDatabase;
import org.neo4j.driver.TransactionConfig;

/** Four clients raise a counter once for each key. Prints each key with the value that it got. */
public class Counter {
    private static final String RAISE = "MATCH (c:Counter) SET c.value = c.value + $by.step RETURN c.value";

    private static String count(Driver driver, String key) {
        var once = TransactionConfig.builder().withMetadata(Map.of("graft.idempotencyKey", key)).build();
        Map<String, Object> parameters = Map.of("by", Map.of("step", 1, "key", key));
        try (var session = driver.session()) {
            return key + " " + session.executeWrite(tx -> tx.run(RAISE, parameters).single().get(0).asLong(), once);
        }
    }

    public static void main(String[] arguments) throws Exception {
        var environment = System.getenv();
        var login = AuthTokens.basic(environment.get("GRAFT_USER"), environment.get("GRAFT_PASSWORD"));
        var clients = Executors.newFixedThreadPool(4);
        try (var driver = GraphDatabase.driver(environment.get("GRAFT_URI"), login)) {
            var work = new ArrayList<Callable<String>>();
            for (int number = 0; number < Integer.parseInt(arguments[0]); number++) {
                var key = "key-" + number;
                work.add(() -> count(driver, key));
            }
            for (var line : clients.invokeAll(work)) {
                System.out.println(line.get());
            }
        } finally {
            clients.shutdown();
        }
    }
}
