package main

import (
	"math/rand/v2"
	"strings"
)

// A Statement exists in both languages, takes the integers $1, $2 and so on, and returns at most one integer.
type Statement struct{ Cypher, SQL string }

// On fills in the name of a table, which is also a label.
func (s Statement) On(table string) Statement {
	return Statement{strings.ReplaceAll(s.Cypher, "@", table), strings.ReplaceAll(s.SQL, "@", table)}
}

var (
	load    = Statement{"MATCH (n:@ {id: $1}) RETURN n.amount", "SELECT amount FROM @ WHERE id = $1"}
	save    = Statement{"MATCH (n:@ {id: $1}) SET n.amount = $2", "UPDATE @ SET amount = $2 WHERE id = $1"}
	total   = Statement{"MATCH (n:@) RETURN sum(n.amount)", "SELECT coalesce(sum(amount), 0)::bigint FROM @"}
	journal = Statement{"CREATE (:journal {id: $1, amount: $2})", "INSERT INTO journal VALUES ($1, $2)"}
	raise   = Statement{
		"MATCH (n:@ {id: $1}) SET n.amount = n.amount + 1 RETURN n.amount",
		"UPDATE @ SET amount = amount + 1 WHERE id = $1 RETURNING amount"}
	countView = Statement{
		"MATCH (n:site {id: 0}) SET n.amount = n.amount + 1 CREATE (:journal {id: $1, amount: 1})",
		"WITH counted AS (UPDATE site SET amount = amount + 1 WHERE id = 0) INSERT INTO journal VALUES ($1, 1)"}
	stays = Statement{
		"MATCH (:room {id: $1})<-[:IN]-(s:stay {night: $2}) RETURN count(s)",
		"SELECT count(*) FROM stay WHERE room = $1 AND night = $2"}
	book = Statement{
		"MATCH (r:room {id: $1}) CREATE (r)<-[:IN]-(:stay {night: $2})", "INSERT INTO stay VALUES ($1, $2)"}
	doubleBookings = Statement{
		"MATCH (r:room)<-[:IN]-(s) WITH r, s.night AS night, count(*) AS n WHERE n > 1 RETURN count(*)",
		"SELECT count(*) FROM (SELECT FROM stay GROUP BY room, night HAVING count(*) > 1) AS twice"}
)

// The rows of each table at the start.
var rows = map[string]int64{"account": 10000, "teller": 1000, "branch": 100, "district": 100, "stock": 50000,
	"room": 2000, "site": 1, "bystander": 1000, "journal": 0}

// Run runs a statement in the current transaction.
type Run func(statement Statement, arguments ...int64) int64

// A Workload's transaction has a unique number, and gets the same random numbers in each attempt.
type Workload struct {
	Transaction  func(run Run, number int64, random *rand.Rand)
	IsConsistent func(run Run) bool
}

func matchesJournal(table string) func(Run) bool {
	return func(run Run) bool { return run(total.On(table)) == run(total.On("journal")) }
}

func increment(run Run, table string, id int64) { run(save.On(table), id, run(load.On(table), id)+1) }

// popularShare of the accounts that are chosen are among the first 50.
func transfers(popularShare float64) Workload {
	return Workload{func(run Run, _ int64, random *rand.Rand) {
		var ids [2]int64
		for ids[0] >= ids[1] {
			for i := range ids {
				if ids[i] = random.Int64N(rows["account"]); random.Float64() < popularShare {
					ids[i] %= 50
				}
			}
		}
		from, to := run(load.On("account"), ids[0]), run(load.On("account"), ids[1])
		run(save.On("account"), ids[0], from-1)
		run(save.On("account"), ids[1], to+1)
	}, matchesJournal("account")}
}

var workloads = map[string]Workload{
	"insert": {func(run Run, number int64, _ *rand.Rand) { run(journal, number, 0) }, matchesJournal("account")},
	"load-and-save": {func(run Run, number int64, random *rand.Rand) {
		increment(run, "account", random.Int64N(rows["account"]))
		run(journal, number, 1)
	}, matchesJournal("account")},
	"transfer":         transfers(0),
	"transfer-popular": transfers(0.1),
	"booking": {func(run Run, _ int64, random *rand.Rand) {
		if room, night := random.Int64N(rows["room"]), random.Int64N(365); run(stays, room, night) == 0 {
			run(book, room, night)
		}
	}, func(run Run) bool { return run(doubleBookings) == 0 }},
	"bank": {func(run Run, number int64, random *rand.Rand) {
		run(raise.On("account"), random.Int64N(rows["account"]))
		teller := random.Int64N(rows["teller"])
		run(raise.On("teller"), teller)
		run(raise.On("branch"), teller%rows["branch"])
		run(journal, number, 1)
	}, matchesJournal("branch")},
	"order": {func(run Run, number int64, random *rand.Rand) {
		const lines = 4
		run(load.On("account"), random.Int64N(rows["account"]))
		run(raise.On("district"), random.Int64N(rows["district"]))
		for line := range int64(lines) {
			increment(run, "stock", random.Int64N(rows["stock"]/lines)*lines+line)
		}
		run(journal, number, lines)
	}, matchesJournal("stock")},
	"counter": {func(run Run, number int64, _ *rand.Rand) { run(countView, number) }, matchesJournal("site")},
}
