// The database's triggers and jobs.
import { Cypher } from '../cypher/highlight';
import { capital } from '../ui/text';
import type { StoredInfo } from './source';

export const StoredTable = ({ stored }: { stored: StoredInfo[] }) => (
  <div class="scroll" tabIndex={0} role="region" aria-label="Their schedules and states">
    <table class="data">
      <thead>
        <tr>
          {['Name', 'Kind', 'Owner', 'State', 'Statement'].map((title) => (
            <th scope="col" key={title}>
              {title}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {stored.map((one, i) => (
          <tr key={i}>
            <th scope="row">
              <code>{one.name}</code>
            </th>
            <td>
              {capital(one.kind)}, {one.schedule}
            </td>
            <td>{one.owner}</td>
            <td>{one.state}</td>
            <td>
              <code>
                <Cypher text={one.statement} />
              </code>
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  </div>
);
