// Preferences of this browser.
import { html } from '../core/html.js';
import { options } from '../core/keys.js';
import { isPossible } from '../core/notify.js';
import { change, reset, settings } from '../core/settings.js';

const choice = (label, name, items, redraw) => html`<label>${label}<select @change=${event => { change({ [name]: event.target.value }); redraw(); }}>
  ${items.map(([value, text]) => html`<option value=${value} ?selected=${settings[name] === value}>${text}</option>`)}</select></label>`;

const flag = (label, name, redraw) => html`<label><input type="checkbox" .checked=${settings[name]} @change=${event => { change({ [name]: event.target.checked }); options.hasLetters = settings.hasLetters; redraw(); }}>${label}</label>`;

/** Asked for here, never by itself. */
const notices = redraw => !isPossible() ? html`<p class="dim">Notifications need an address that begins with https:// or is this machine.</p>`
  : html`<label>Tell me when this service becomes critical (* for any)<input .value=${settings.notifies} @change=${async event => {
    const wanted = event.target.value.trim();
    change({ notifies: wanted && await Notification.requestPermission() === 'granted' ? wanted : '' });
    redraw();
  }}></label>`;

export const page = {
  title: () => ({ name: 'Settings' }),
  view: ({ redraw }) => html`<h1>Settings</h1><section class="card"><div class="pair">
      ${choice('Colours', 'theme', [['', 'as the system'], ['light', 'light'], ['dark', 'dark']], redraw)}
      ${choice('Rows', 'density', [['', 'normal'], ['compact', 'compact'], ['roomy', 'roomy']], redraw)}
      ${choice('Start page', 'start', [['', 'Overview'], ['services', 'Services'], ['nodes', 'Nodes'], ['kv', 'Key/Value']], redraw)}</div>
    ${flag('Times in UTC', 'isUtc', redraw)}${flag('Single-letter shortcuts', 'hasLetters', redraw)}
    ${flag('Keep the token over a reload of this tab', 'keepsToken', redraw)}${flag('Colour values of keys', 'hasColours', redraw)}${notices(redraw)}</section>
    <p class="dim">They stay in this browser. No token and no value of a key is among them.</p>
    <pre class="output" tabindex="0">${JSON.stringify(settings, null, 2)}</pre>
    <p><button type="button" @click=${() => { reset(); redraw(); }}>Reset to defaults</button></p>`,
};
