# Alert rules for Prometheus: add this file to rule_files. docs/operate/troubleshooting.md lists symptoms and remedies.
# Each cluster needs a job of its own, whose name begins with "graft".
groups:
  - name: graft
    rules:
      - alert: GraftWritesRefused
        expr: max by (job) (graft_writes_accepted) == 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "The cluster {{ $labels.job }} commits no writes. Reads go on."
          description: lgraph_server -d status on any member gives the cause and the remedy.

      - alert: GraftWritesBlocked
        expr: max by (job) (graft_problems{kind="writes_blocked"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Writes wait for a long time, usually for a transaction that holds their data or their database.
          description: SHOW TRANSACTIONS on the leader lists the waiting writes, and the transactions in their way.

      - alert: GraftMemberDown
        expr: up{job=~"graft.*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer."

      - alert: GraftMemberCrashed
        expr: graft_recent_crashes > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has crashed within the last hour, and has started again."
          description: Its log has a crash report, unless the process was killed or the machine failed. See docs/operate/crashes.md.

      - alert: GraftCriticalProblem
        expr: count by (job, kind, member) (graft_problem_start_timestamp_seconds{severity="critical", kind!="no_leader"})
        labels: {severity: critical}
        annotations:
          summary: "The cluster {{ $labels.job }} has the problem {{ $labels.kind }}."
          description: lgraph_server -d status on any member gives the cause and the remedy.

      - alert: GraftMemberUnreachable
        expr: graft_member_reachable == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Member {{ $labels.member }} does not answer {{ $labels.instance }}."

      - alert: GraftMemberNotServing
        expr: graft_serving == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} runs, but does not serve clients."
          description: /health/ready of that member says why.

      - alert: GraftMemberLags
        expr: graft_member_lag_entries > 10000 and on (job, instance, member) graft_member_receives_snapshot == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Member {{ $labels.member }} is {{ $value }} log entries behind the leader."
          description: It is down, or its disk or its network is slow.

      - alert: GraftFrequentElections
        expr: increase(graft_raft_elections_total[15m]) > 4
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has seen {{ $value | humanize }} elections in 15 minutes."
          description: Each one interrupts writes. The network loses messages, or a machine or disk is overloaded.

      - alert: GraftStoredStatementFailing
        expr: max by (job) (graft_stored_statements_failing) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A trigger or a scheduled job fails, or a trigger is far behind.
          description: The leader's log names the database. CALL apoc.trigger.list() and apoc.periodic.list() show the error.

      - alert: GraftInternalErrors
        expr: increase(graft_internal_errors_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Statements have failed on {{ $labels.instance }} because of a bug in Graft."
          description: The lines of the component "bug" in that member's log have the statements. See docs/operate/crashes.md.

      - alert: GraftDiskNearlyFull
        expr: graft_disk_free_bytes < 4 * graft_disk_needed_bytes
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} has {{ $value | humanize1024 }}B free."
          description: Writes will be refused below graft_disk_needed_bytes.

      - alert: GraftSlowLogSync
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(graft_log_sync_seconds_bucket[5m]))) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} takes {{ $value | humanizeDuration }} to make writes durable."

      - alert: GraftQueryMemoryExhausted
        expr: increase(graft_query_memory_refusals_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Statements on {{ $labels.instance }} have failed for want of memory."
          description: dbms.listPools() tells which limit is reached, SHOW TRANSACTIONS which ones hold most.

      - alert: GraftLoginsRefused
        expr: sum by (job, instance) (increase(graft_failures_total{code=~"Neo.ClientError.Security.(Unauthorized|AuthenticationRateLimit)"}[5m])) > 50
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has refused {{ $value | humanize }} logins in 5 minutes."
          description: An application has an old password, or somebody is guessing.

      - alert: GraftBackupOverdue
        expr: time() - max by (job) (graft_backup_last_success_timestamp_seconds) > 2 * max by (job) (graft_backup_interval_seconds > 0)
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: No scheduled backup has succeeded for two intervals.
          description: The leader's trace says why. Check that every member has backup_to.

      - alert: GraftBackupFailing
        expr: increase(graft_backup_failures_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Backups or log archiving have failed on {{ $labels.instance }}."
          description: Its trace says why. lgraph_backup list shows what can be restored.

      - alert: GraftCertificateExpires
        expr: max by (job) (graft_problems{kind="certificate_expires"}) > 0
        labels: {severity: warning}
        annotations:
          summary: A certificate in server_cert or client_ca expires soon.
          description: lgraph_server -d status names the member and the file. The server takes a new file by itself.
