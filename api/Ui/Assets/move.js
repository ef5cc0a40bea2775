// The status of the move from Consul. It stands alone, because in front of Consul the other pages have no endpoints.
import { get, token } from './core/api.js';
import { count, number } from './core/format.js';
import { html, render } from './core/html.js';
import { apply, settings } from './core/settings.js';

/**
 * @typedef {{ Node: string, Address: string, Server: boolean, State: string }} Host
 * @typedef {{ Subject: string, Text: string, Remedy: string, CanGiveUp: boolean }} Obstacle
 * @typedef {{ Phase: string, CopyIndex: number, CopiedAt: string, Attempt: number, Abort: string, HoldMs: number, Next: string,
 *   Hosts?: Host[], Obstacles?: Obstacle[] }} Status
 */

const period = 5000, patience = 30_000, most = 20;

/** @type {Record<string, string[]>} */
const wellIn = { switched: ['praetor', 'finished'], finished: ['finished'] };

/** @type {Status | undefined} */
let known;
/** @type {{ status?: number, message: string } | undefined} */
let failure;
let asked = 0, timer = 0;

/** @param {Host} host */
const rank = host => (host.State === 'down' ? 2 : 0) + (host.Server ? 0 : 1);

/** @param {unknown[]} all */
const rest = all => all.length > most
  && html`<p class="dim">And ${number(all.length - most)} more: <code>praetor move status -all</code></p>`;

/** @param {Status} status */
function view(status) {
  const hosts = status.Hosts ?? [], obstacles = status.Obstacles ?? [];
  const tally = [...Map.groupBy(hosts, host => host.State)].map(([state, same]) => `${number(same.length)} ${state}`).join(', ');
  const behind = hosts.filter(host => !(wellIn[status.Phase] ?? ['front', 'praetor', 'finished']).includes(host.State))
    .sort((a, b) => rank(a) - rank(b));
  return html`<dl class="facts"><dt>Phase</dt><dd>${status.Phase}</dd><dt>Hosts</dt><dd>${tally || '-'}</dd>
      ${status.CopyIndex > 0 && html`<dt>Copy</dt><dd>Consul's index ${status.CopyIndex}, imported at ${status.CopiedAt}</dd>`}
      ${status.Abort && html`<dt>Aborted</dt><dd>attempt ${status.Attempt}: ${status.Abort}</dd>`}
      ${status.HoldMs > 0 && html`<dt>Hold</dt><dd>attempt ${status.Attempt} held writes for ${number(status.HoldMs)} ms</dd>`}
      <dt>Next</dt><dd><b>${status.Next}</b></dd></dl>
    ${obstacles.length > 0 && html`<section class="card findings"><h2>${count(obstacles.length, 'obstacle')}</h2>
      <ul>${obstacles.slice(0, most).map(each => html`<li><div><p><b>${each.Subject}</b> ${each.Text}</p>
        <p class="dim">Remedy: ${each.Remedy} ${each.CanGiveUp && 'Or name it in -give-up.'}</p></div></li>`)}</ul>
      ${rest(obstacles)}</section>`}
    ${behind.length > 0 && html`<section class="card"><h2>Hosts that need attention</h2>
      <ul class="list">${behind.slice(0, most).map(host => html`<li><b>${host.Node}</b> <span>${host.State}</span>
        <span class="dim">${host.Server ? 'server' : 'client'} at ${host.Address}</span></li>`)}</ul>${rest(behind)}</section>`}`;
}

/** @this {HTMLFormElement} @param {Event} event */
function submit(event) {
  event.preventDefault();
  token.use(String(new FormData(this).get('secret')).trim(), settings.keepsToken);
  this.reset();
  refresh();
}

function draw() {
  render(html`<div class="page"><h1>The move from Consul</h1>
    ${failure && html`<p class="banner bad" role="alert">${failure.message} ${known && 'This is the last known status.'}</p>`}
    ${failure?.status === 403 && html`<form class="title" @submit=${submit}>
      <input name="secret" type="password" autocomplete="off" aria-label="Token with operator:read" placeholder="Token with operator:read">
      <button class="main">Show</button></form>`}
    ${known ? view(known) : !failure && html`<p class="dim">Asking the agent...</p>`}</div>`, document.querySelector('main'));
}

async function refresh() {
  const own = ++asked;
  clearTimeout(timer);
  if (!document.hidden) {
    const [answer, fault] = await get('operator/move', { signal: AbortSignal.timeout(patience) }).then(got => [got], why => [known, why]);
    // A later question has another token.
    if (own !== asked) return;
    [known, failure] = [fault?.status === 403 ? undefined : answer, fault];
    draw();
  }
  timer = setTimeout(refresh, period);
}

apply();
draw();
refresh();
document.addEventListener('visibilitychange', refresh);
