// Opens the import dialog for a file that the user chooses, or drops anywhere on the page.
import { useEffect, useState } from 'preact/hooks';
import { mayChange } from '../app/rights';
import { system } from '../bolt/connections';
import { database, trouble } from '../database/state';
import { dialogOpen, openDialog, toast } from '../ui/overlay';

const mostMegabytes = 50; // the whole table is held in memory

const refusal = (files: File[]): string | undefined => {
  if (dialogOpen()) return 'Close the dialog first.';
  if (database.value === system || trouble.value || !mayChange('create', database.value))
    return `Nothing can be imported into “${database.value}”. Choose another database.`;
  if (files.length > 1) return 'Drop one file at a time: first the nodes, then the relationships.';
  if (files[0].size > mostMegabytes * 1e6)
    return `Graft Browser takes files of up to ${mostMegabytes} MB. Use lgraph_import.`;
};

const openImport = async (files: File[]): Promise<void> => {
  if (!files.length) return;
  const refused = refusal(files);
  if (refused) return toast(refused);
  const [file] = files;
  const into = database.value;
  try {
    const [{ ImportDialog }, bytes] = await Promise.all([import('./dialog'), file.arrayBuffer()]);
    const source = { name: file.name, bytes: new Uint8Array(bytes) };
    openDialog('Import a CSV file', <ImportDialog file={source} database={into} />, 'wide import');
  } catch (error) {
    toast(`“${file.name}” cannot be opened: ${(error as Error).message}`);
  }
};

export const chooseFile = (): void => {
  const input = document.createElement('input');
  input.type = 'file';
  input.accept = '.csv,.tsv,.txt,text/csv';
  input.onchange = () => void openImport([...(input.files ?? [])]);
  input.click();
};

export const DropZone = () => {
  const [over, setOver] = useState(false);
  useEffect(() => {
    const listening = new AbortController();
    // Listen in the capture phase, since the editor would otherwise insert the file as text.
    const on = (name: 'dragover' | 'dragleave' | 'drop', act: (event: DragEvent) => void) => {
      const listener = (event: DragEvent) => {
        if (!event.dataTransfer?.types.includes('Files')) return;
        event.preventDefault();
        event.stopPropagation();
        act(event);
      };
      addEventListener(name, listener, { capture: true, signal: listening.signal });
    };
    on('dragover', () => setOver(true));
    on('dragleave', (event) => event.relatedTarget || setOver(false));
    on('drop', (event) => {
      setOver(false);
      void openImport([...event.dataTransfer!.files]);
    });
    return () => listening.abort();
  }, []);
  return over ? <div class="drop">Drop a CSV file to see it before it is imported into “{database.value}”</div> : null;
};
