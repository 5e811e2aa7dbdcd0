import { useState } from 'preact/hooks';
import { readFailure } from '../bolt/errors';
import { Button } from '../ui/controls';
import { closeDialog, openDialog, toast } from '../ui/overlay';
import { changePassword, session } from './session';

const shortest = 8;

export const NewPassword = ({ label = 'New password', first }: { label?: string; first?: boolean }) => (
  <>
    <label class="field">
      {label}
      <input
        type="password"
        name="next"
        data-autofocus={first}
        required
        minLength={shortest}
        autocomplete="new-password"
        aria-describedby="rule"
      />
    </label>
    <p class="note" id="rule">
      At least {shortest} characters. A sentence is good.
    </p>
  </>
);

const PasswordForm = () => {
  const [problem, setProblem] = useState('');
  const submit = async (event: SubmitEvent) => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget as HTMLFormElement);
    try {
      await changePassword(String(fields.get('current')), String(fields.get('next')));
      closeDialog();
      toast('The password was changed');
    } catch (error) {
      setProblem(readFailure(error).message);
    }
  };
  return (
    <form onSubmit={submit}>
      <h2>Choose your own password</h2>
      {session.value?.usesFirstPassword && (
        <p>You signed in with the one that every new Graft has. Anybody who can reach this port knows it.</p>
      )}
      <label class="field">
        Current password
        <input type="password" name="current" required data-autofocus autocomplete="current-password" />
      </label>
      <NewPassword />
      {problem && (
        <p class="form-error" role="alert">
          {problem}
        </p>
      )}
      <footer>
        <Button onClick={closeDialog}>Later</Button>
        <button type="submit" class="btn primary">
          Change it
        </button>
      </footer>
    </form>
  );
};

export const openPassword = () => openDialog('Change the password', <PasswordForm />, 'small');
