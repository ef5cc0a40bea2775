// Access control is on, and no token exists yet.
import { put, token } from '../core/api.js';
import { attempt, command, copyButton, download, show } from '../core/dialog.js';
import { html } from '../core/html.js';
import { shown } from '../core/parts.js';
import { go, link } from '../core/router.js';
import { settings } from '../core/settings.js';

const stay = event => event.preventDefault();

/** The agent tells the secret once, so its dialog comes back until it is copied or saved. */
async function create() {
  const secret = (await attempt(() => put('acl/bootstrap')))?.SecretID;
  if (!secret) return;
  let isKept = false;
  addEventListener('beforeunload', stay);
  while (!isKept) await show('The first token', (close, draw) => {
    const keep = () => { isKept = true; draw(); };
    return html`<p>This is a management token. It is shown only now. Copy or save it to continue.</p><pre class="output" tabindex="0" @copy=${keep}>${secret}</pre>
      <footer><span @click=${keep}>${copyButton(secret, 'Copy', '')}</span><button type="button" @click=${() => { download('bootstrap-token.txt', secret); keep(); }}>Save to a file</button>
      <button type="button" class="main" ?disabled=${!isKept} @click=${() => close()}>Sign in</button></footer>`;
  });
  removeEventListener('beforeunload', stay);
  token.use(secret, settings.keepsToken);
  go(link('acls'));
}

export const page = {
  title: () => ({ name: 'The first token' }),
  view: ({ topic }) => html`<h1>The first token</h1>${shown(topic('cluster'), 'the cluster', ({ value }) => value.needsBootstrap
    ? html`<p>Access control is on, and was never bootstrapped. The first token is a management token, and goes to the first caller that asks for it.</p>
      <p><button type="button" class="main" @click=${create}>Create the first token</button></p>${command('PUT', 'acl/bootstrap')}`
    : html`<p>None can be created here. The primary datacenter gives it once, if access control is on. <a href=${link('acls')}>Go to Access</a></p>`)}`,
};
