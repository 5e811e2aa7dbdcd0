// Statements that run on all members, with a way to end them.
import { isGranted } from '../app/rights';
import { connections, session, userSignal } from '../app/session';
import { system } from '../bolt/connections';
import { readFailure } from '../bolt/errors';
import { Cypher } from '../cypher/highlight';
import { oneLine } from '../cypher/tokens';
import { act } from '../ui/act';
import { Button } from '../ui/controls';
import { toast } from '../ui/overlay';
import { usePolling } from '../ui/polling';
import { aboutMembers, duration } from '../ui/text';

interface Running {
  id: string;
  node: number;
  user: string;
  ms: number;
  text: string;
  idle: boolean;
  blocker?: string; // the transaction that it waits for
}
const running = userSignal<Running[] | null>(null);
const gaps = userSignal<string[]>([]); // omissions from the list, with reasons
const interval = 1500;

const question = 'CALL db.bolt.listTransactions()';
const ownQuestion = /^CALL db\.bolt\.list\w+\([$\w, ]*\)$/; // of this page, here or in another browser

const refresh = async () => {
  try {
    const rows = await connections().poll(system, question);
    gaps.value = rows
      .filter((row) => row.error)
      .map((row) => `Member ${row.node_id} is not included: ${aboutMembers(row.error)}.`);
    running.value = rows
      .filter((row) => !row.error && !ownQuestion.test(String(row.statement)))
      .map((row) => ({
        id: String(row.transaction_id),
        node: Number(row.node_id),
        user: String(row.user),
        ms: Number(row.elapsed_ms),
        text: oneLine(String(row.statement)),
        idle: row.status === 'idle',
        blocker: /^Blocked by: \[(.*)\]$/.exec(String(row.status))?.[1],
      }))
      .sort((a, b) => b.ms - a.ms);
  } catch (error) {
    running.value = null;
    gaps.value = [`What runs is not known. ${readFailure(error).message}`];
  }
};

const end = async (statement: Running) => {
  try {
    const [outcome] = await connections().ask(system, 'CALL db.bolt.terminateTransaction($node, $id)', {
      node: BigInt(statement.node),
      id: statement.id,
    });
    running.value = (running.value ?? []).filter((other) => other !== statement);
    toast(outcome.user ? 'Ended. What it had not committed was undone.' : 'It is over already, or not yours to end.');
  } catch (error) {
    toast(readFailure(error).message);
  }
};

// A transaction's id begins with the name of its database.
const mayEnd = ({ id, user }: Running) =>
  user === session.value?.user || isGranted('terminate', id.replace(/-transaction-\d+$/, ''), user);

const Item = ({ statement }: { statement: Running }) => (
  <li>
    <code title={statement.text}>{statement.text ? <Cypher text={statement.text} /> : 'An open transaction'}</code>
    <small>
      {duration(statement.ms)}
      {statement.blocker !== undefined && `, blocked by ${statement.blocker || 'the server'}`}
      {statement.idle && ', waits for its client'} · {statement.user} · member {statement.node}
      {running.value?.some((other) => other.blocker === statement.id && other.node === statement.node) &&
        ` · ${statement.id} blocks others`}
    </small>
    {mayEnd(statement) && (
      <Button
        class="quiet"
        aria-label={`End ${statement.id} of ${statement.user}`}
        onClick={() => act(`end ${statement.node} ${statement.id}`, () => end(statement))}
      >
        End
      </Button>
    )}
  </li>
);

export const RunningNow = () => {
  usePolling(refresh, interval, []);
  return (
    <section aria-labelledby="running">
      <h2 id="running">Running now</h2>
      {running.value?.length ? (
        <ul class="running">
          {running.value.slice(0, 50).map((statement) => (
            <Item key={`${statement.node} ${statement.id}`} statement={statement} />
          ))}
        </ul>
      ) : (
        running.value && (
          <p class="note">No statement {session.value?.admin ? '' : 'that you may see '}runs at the moment.</p>
        )
      )}
      {gaps.value.map((gap) => (
        <p key={gap} class="note">
          {gap}
        </p>
      ))}
    </section>
  );
};
