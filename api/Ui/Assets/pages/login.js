// What logins get from an auth method: its binding rules, and a try with the claims of a login.
import { get, post } from '../core/api.js';
import { html } from '../core/html.js';
import { failed, Reading } from '../core/parts.js';
import { link, linkWith } from '../core/router.js';
import { binds } from './access.js';

const hints = {
  kubernetes: '{ "sub": "system:serviceaccount:default:web" }', 'aws-iam': '{ "Arn": "arn:aws:iam::123456789012:role/web", "UserId": "AROA...", "Account": "123456789012" }',
};

/** Claims as JSON, or in a token. Its signature stays here. */
function claimsOf(text) {
  const [, payload] = /^[\w-]+\.([\w-]+)\.[\w-]*$/.exec(text.trim()) ?? [];
  return JSON.parse(payload ? new TextDecoder().decode(Uint8Array.from(atob(payload.replaceAll('-', '+').replaceAll('_', '/')), char => char.charCodeAt(0))) : text);
}

export class Logins {
  constructor(place, method) {
    Object.assign(this, { place, method, text: '' });
    this.rules = new Reading(() => get(`acl/binding-rules?authmethod=${encodeURIComponent(method.Name)}`, { signal: place.signal }), place.redraw);
  }

  async try() {
    const { place, method, text } = this;
    Object.assign(this, { answer: null, failure: null });
    try { this.answer = await post('acl/login/explain', { AuthMethod: method.Name, Claims: claimsOf(text) }, { signal: place.signal }); } catch (failure) { this.failure = failure; }
    place.redraw();
  }

  /** What a rule does for the login that was tried. */
  outcome(rule) {
    const found = this.answer.Rules.find(each => each.ID === rule.ID);
    return !found ? '' : found.Refusal ? html`<span class="bad">refuses the login: ${found.Refusal}</span>` : !found.Matches ? html`<span class="dim">does not match</span>`
      : html`<span class="ok">gives</span> ${binds(found)}${found.Exists ? '' : html` <span class="warn">which does not exist</span>`}`;
  }

  result() {
    const { Fields: fields, Refusal: refusal, Rules: rules } = this.answer;
    const isGiven = rules.some(rule => rule.Exists) && !rules.some(rule => rule.Refusal);
    return html`<section class=${`banner ${isGiven ? 'ok' : 'bad'}`} role="status"><p><b>${isGiven ? 'The rules let it in' : 'Refused'}</b> ${isGiven || rules.some(rule => rule.Refusal) ? '' : 'because no rule gives it anything'}</p>
        <p>An estimate: nobody has checked who signed these claims.</p></section>
      ${refusal ? html`<p class="warn">A login with exactly these claims would fail: ${refusal}</p>` : ''}
      <p>Selectors see:</p><dl class="facts">${Object.entries(fields).map(([name, texts]) => html`<dt><code>${name}</code></dt><dd>${texts.join(', ') || html`<span class="dim">empty</span>`}</dd>`)}</dl>`;
  }

  view() {
    const { method, answer, failure } = this;
    return html`<div class="title"><h2>What a login grants</h2><span class="gap"></span><a class="button" href=${linkWith({ method: method.Name }, 'acls', 'binding-rules', 'create')}>New binding rule</a></div>
      ${this.rules.view('binding rules', rules => rules.length ? html`<div class="scroll"><table class="plain-table"><thead><tr><th>Rule</th><th>If</th><th>Gives</th>${answer ? html`<th>This login</th>` : ''}</tr></thead>
        <tbody>${rules.map(rule => html`<tr><td><a href=${link('acls', 'binding-rules', rule.ID)}>${rule.Description || rule.ID.slice(0, 8)}</a></td><td>${rule.Selector ? html`<code>${rule.Selector}</code>` : 'always'}</td><td>${binds(rule)}</td>${answer ? html`<td>${this.outcome(rule)}</td>` : ''}</tr>`)}</tbody></table></div>`
        : html`<p class="empty">Without a binding rule nobody can log in.</p>`)}
      <section class="card"><label>Try it: the claims of a login, or its token<textarea rows="4" spellcheck="false" placeholder=${hints[method.Type] ?? '{ "sub": "web", "groups": ["dev"] }'} @input=${event => { this.text = event.target.value; }}></textarea></label>
        <p><button type="button" @click=${() => this.try()}>Try it</button></p>${failure ? failed(failure) : answer ? this.result() : ''}</section>`;
  }
}
