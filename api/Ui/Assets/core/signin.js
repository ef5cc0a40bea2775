// Sign in and out. The page stays as it is behind the dialog.
import { facts, get, local, post, token } from './api.js';
import { attempt, show } from './dialog.js';
import { exact, span } from './format.js';
import { html } from './html.js';
import { settings } from './settings.js';

let isOpen = false;

/** Shows who is signed in, and takes another token or a login. */
export async function signIn(identity, why = '') {
  if (isOpen) return;
  isOpen = true;
  let methods = [];
  await show(identity ? 'Your token' : 'Sign in', (close, draw) => {
    const submit = async event => {
      event.preventDefault();
      const { secret, method, bearer } = Object.fromEntries(new FormData(event.target.closest('form')));
      if (secret) {
        // Tried first: a wrong one must not end the work of the other tabs.
        try { await get(local('acl/token/self'), { headers: { 'X-Consul-Token': secret.trim() } }); } catch (failure) { why = failure.isUnknownToken ? 'There is no such token.' : failure.message; return draw(); }
        token.use(secret.trim(), settings.keepsToken);
        return close();
      }
      const made = method && bearer && await attempt(() => post(local('acl/login'), { AuthMethod: method, BearerToken: bearer.trim() }));
      if (made) { token.use(made.SecretID, settings.keepsToken); close(); }
      draw();
    };
    // Without acl:read the name is typed.
    const readMethods = () => get(local('acl/auth-methods')).then(found => { methods = found ?? []; draw(); }, () => {});
    const signOut = async () => {
      // Tokens of a login end with it; others stay as they are.
      if (identity.AuthMethod) await attempt(() => post(local('acl/logout')));
      token.use('');
      close();
    };
    return html`${why ? html`<p class="banner bad" role="alert">${why}</p>` : ''}
      ${identity ? html`<dl class="facts"><dt>Description</dt><dd>${identity.Description || '-'}</dd><dt>Accessor</dt><dd>${identity.AccessorID}</dd>
        <dt>Policies</dt><dd>${(identity.Policies ?? []).map(policy => policy.Name).join(', ') || '-'}</dd>
        ${identity.ExpirationTime ? html`<dt>Expires in</dt><dd title=${exact(Date.parse(identity.ExpirationTime))}>${span((Date.parse(identity.ExpirationTime) - Date.now()) / 1000)}</dd>` : ''}</dl>` : ''}
      <label>Token<input name="secret" type="password" autocomplete="off" autofocus placeholder="secret id"></label>
      <details @toggle=${event => event.target.open && readMethods()}><summary>Log in with an auth method</summary>
        <label>Method${methods.length ? html`<select name="method">${methods.map(each => html`<option value=${each.Name}>${each.DisplayName || each.Name} (${each.Type})</option>`)}</select>` : html`<input name="method">`}</label>
        <label>JWT or Kubernetes token<textarea name="bearer" rows="3"></textarea></label></details>
      <footer>${identity && token.secret ? html`<button type="button" @click=${signOut}>Sign out</button>` : ''}<button type="button" @click=${() => close()}>Close</button>
      <button type="submit" class="main" @click=${submit}>Sign in to ${facts.datacenter}</button></footer>`;
  });
  isOpen = false;
}
