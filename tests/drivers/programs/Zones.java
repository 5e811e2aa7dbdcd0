import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.neo4j.driver.AuthTokens;
import org.neo4j.driver.GraphDatabase;

/** Stores a date-time in each of Java's zones and reads it back. Prints those that differ, and their number. */
public class Zones {
    public static void main(String[] arguments) {
        var ids = new ArrayList<>(ZoneId.getAvailableZoneIds());
        ids.addAll(List.of("GMT+8", "UTC+01:00", "UT", "UT-02:30"));
        var sent = new ArrayList<ZonedDateTime>();
        for (var id : ids) {
            for (var instant : List.of("2020-01-15T12:00:00Z", "2020-04-20T12:00:00Z", "2020-07-15T12:00:00Z")) {
                sent.add(Instant.parse(instant).atZone(ZoneId.of(id)));
            }
        }
        var environment = System.getenv();
        var login = AuthTokens.basic(environment.get("GRAFT_USER"), environment.get("GRAFT_PASSWORD"));
        try (var driver = GraphDatabase.driver(environment.get("GRAFT_URI"), login); var session = driver.session()) {
            var rows = session.run(
                    "UNWIND $all AS t CREATE (n:Moment {t: t}) RETURN n.t, t.offsetSeconds, datetime(toString(t))",
                    Map.of("all", sent)).list();
            int different = 0;
            for (int i = 0; i < sent.size(); i++) {
                var time = sent.get(i);
                var row = rows.get(i);
                if (!row.get(0).asZonedDateTime().equals(time) || !row.get(2).asZonedDateTime().equals(time)
                        || row.get(1).asInt() != time.getOffset().getTotalSeconds()) {
                    System.out.println(time + " came back as " + row);
                    different++;
                }
            }
            var eastern = session.run("RETURN datetime({year: 2020, timezone: 'EST'})").single().get(0);
            System.out.println(different + " differ; EST is " + eastern.asZonedDateTime().getZone());
        }
    }
}
