// Says where the manual is. The server does not serve the manual, and a web page cannot link to a local file.
import { run } from '../query/run';
import { Button } from '../ui/controls';
import { closeDialog, openDialog } from '../ui/overlay';
import { go } from './routes';

const showClauses = () => {
  closeDialog();
  go('query');
  void run(':help clauses');
};

const Manual = () => (
  <div class="action">
    <h2>The manual</h2>
    <p>
      This page explains each clause, procedure and function: type <code>:help NAME</code> in the editor.
    </p>
    <p>
      The whole manual begins at <code>docs/README.md</code> in Graft’s source, where <code>make docs</code> builds a
      site with search. The Debian package installs the manual in <code>/usr/share/doc/graft</code>. The Docker image
      and <code>make install</code> put it in <code>/usr/local/share/doc/graft</code>.
    </p>
    <footer>
      <Button data-autofocus onClick={closeDialog}>
        Close
      </Button>
      <Button class="primary" onClick={showClauses}>
        List the clauses of Cypher
      </Button>
    </footer>
  </div>
);

export const openManual = () => openDialog('The manual', <Manual />);
