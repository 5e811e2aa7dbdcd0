// One symbol for each kind of member, the same everywhere: leader a full disc, follower a ring, learner a broken ring,
// away a ring struck through. And the mark, whose three corners are the voters.
import { alive } from './facts';
import type { ClusterState, Member } from './source';

export const Sign = ({ member, leads }: { member: Member; leads: boolean }) => {
  const kind = !alive(member) ? 'away' : leads ? 'leads' : member.voter ? 'follower' : 'learner';
  return (
    <svg class={`sign ${kind}`} viewBox="0 0 16 16" aria-hidden="true">
      <circle cx="8" cy="8" r="5.5" />
      {kind === 'away' && <path d="M3 13 13 3" />}
      {kind === 'follower' && <circle class="core" cx="8" cy="8" r="1.8" />}
    </svg>
  );
};

export const Mark = ({ state }: { state?: ClusterState | null }) => {
  const voters = (state?.members ?? [])
    .filter((member) => member.voter)
    .sort((a, b) => Number(b.id === state!.leader) - Number(a.id === state!.leader));
  const off = (i: number) => (voters[i] && !alive(voters[i]) ? 'off' : '');
  return (
    <svg class="mark-logo" viewBox="0 0 32 32" aria-hidden="true">
      <path class="sail" d="M12 6l13 13H12z" />
      <path d="M12 6v20M12 19h13M12 6l13 13" />
      <path class="hull" d="M4 27h24" />
      <circle cx="12" cy="19" r="2.8" class={off(1)} />
      <circle cx="25" cy="19" r="2.8" class={off(2)} />
      <circle cx="12" cy="6" r="4" class={`lead ${state && state.leader === null ? 'off' : ''}`} />
    </svg>
  );
};
