// Before the rules of a policy are saved: what they would change for the tokens that have it.
import { get, post } from '../core/api.js';
import { attempt, show } from '../core/dialog.js';
import { difference } from '../core/diff.js';
import { html } from '../core/html.js';
import { failed } from '../core/parts.js';
import { go, link } from '../core/router.js';

const tokens = count => `${count.toLocaleString('en-US')} token${count === 1 ? '' : 's'}`;

const change = ({ Resource: resource, Segment: segment, Access: access, Allow: isAllowed, Count: count, Tokens: named }) => html`<tr>
  <td class=${isAllowed ? 'ok' : 'bad'}>${isAllowed ? 'may now' : 'may no longer'}</td><td>${access} ${resource} ${segment ? html`<code>${segment}</code>` : ''}</td>
  <td><p>${named.map((token, i) => html`${i ? ', ' : ''}<a href=${link('acls', 'tokens', token.AccessorID)} target="_blank">${token.Description || token.AccessorID.slice(0, 8)}</a>`)}${count > named.length ? ` and ${(count - named.length).toLocaleString('en-US')} more` : ''}</p></td></tr>`;

const effect = ({ Tokens: count, Changes: changes, More: isPart }) => html`<p>${!count ? 'No token has this policy.' : !changes.length ? `Nothing changes for the ${tokens(count)} with this policy.` : `What changes for the ${tokens(count)} with this policy:`}
    ${isPart ? 'Only a part of the rules and tokens was looked at.' : ''}</p>
  ${changes.length ? html`<div class="scroll"><table class="plain-table"><tbody>${changes.map(change)}</tbody></table></div>` : ''}`;

/** A rule on its way to the editor. It is not in the address, so that a link cannot slip a rule into a policy. */
export const proposal = { rule: '' };

/** Asks for a policy, and opens its editor with one more rule. Built-in policies cannot be changed. */
export async function addToPolicy(rule, preferred) {
  const policies = (await attempt(() => get('acl/policies')))?.filter(each => !each.ID.startsWith('00000000-0000-'));
  const id = policies && await show('Add to a policy', close => html`<pre>${rule}</pre>
    <label>Policy<select name="policy" autofocus><option value="create">A new policy</option>${policies.map(each => html`<option value=${each.ID} ?selected=${each.ID === preferred}>${each.Name}</option>`)}</select></label>
    <p class="dim">It counts for all tokens that have the policy. Nothing is saved yet.</p>
    <footer><button type="button" @click=${() => close()}>Cancel</button><button type="button" class="main" @click=${event => close(event.target.form.policy.value)}>Continue</button></footer>`);
  if (!id) return;
  proposal.rule = rule;
  go(link('acls', 'policies', id));
}

/** Shows what new rules would change, and asks whether to save them. */
export async function isMeant({ ID: id, Rules: before }, after) {
  const answer = await post('acl/explain', { Policy: { ID: id, Rules: after } }).then(effect, failed);
  return show('Save these rules?', close => html`${difference(before, after)}${answer}
    <footer><button type="button" @click=${() => close(false)}>Continue editing</button><button type="button" class="main" autofocus @click=${() => close(true)}>Save</button></footer>`, { isWide: true });
}
