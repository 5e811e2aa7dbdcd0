// The fields for a new password, and the dialog that changes the user's own.
import { useRef } from 'preact/hooks';
import { passwordChange } from '../bolt/connections';
import { Action } from '../ui/action';
import { openDialog } from '../ui/overlay';
import { changePassword, session } from './session';

const shortest = 8;

// The password is typed twice, because nobody sees a typing error in it. The form's field `next` has it.
export const NewPassword = ({ label = 'New password', first }: { label?: string; first?: boolean }) => {
  const [next, again] = [useRef<HTMLInputElement>(null), useRef<HTMLInputElement>(null)];
  const compare = () =>
    again.current!.setCustomValidity(
      again.current!.value === next.current!.value ? '' : 'The two passwords differ. Type the same one twice.',
    );
  return (
    <>
      <label class="field">
        {label}
        <input
          ref={next}
          type="password"
          name="next"
          data-autofocus={first}
          required
          minLength={shortest}
          autocomplete="new-password"
          aria-describedby="rule"
          onInput={compare}
        />
      </label>
      <p class="note" id="rule">
        At least {shortest} characters. A sentence is good.
      </p>
      <label class="field">
        Type it again
        <input ref={again} type="password" required autocomplete="new-password" onInput={compare} />
      </label>
    </>
  );
};

const change = async (fields: FormData): Promise<string> => {
  await changePassword(String(fields.get('current')), String(fields.get('next')));
  return 'The password was changed';
};

export const openPassword = () =>
  openDialog(
    'Change the password',
    <Action title="Choose your own password" act="Change it" statements={[passwordChange]} run={change}>
      {session.value?.usesFirstPassword && (
        <p>You signed in with the one that every new Graft has. Anybody who can reach this port knows it.</p>
      )}
      <label class="field">
        Current password
        <input type="password" name="current" required data-autofocus autocomplete="current-password" />
      </label>
      <NewPassword />
    </Action>,
    'small',
  );
