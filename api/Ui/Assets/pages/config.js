// What is configured for services, proxies and gateways?
import { get } from '../core/api.js';
import { filter } from '../core/filter.js';
import { html } from '../core/html.js';
import { empty, filterBox, Reading } from '../core/parts.js';
import { go, link } from '../core/router.js';

const kinds = ['service-defaults', 'proxy-defaults', 'service-router', 'service-splitter', 'service-resolver', 'service-intentions', 'mesh', 'ingress-gateway', 'terminating-gateway', 'api-gateway',
  'http-route', 'tcp-route', 'inline-certificate', 'file-system-certificate', 'jwt-provider', 'exported-services'];
let list;

const nameOf = entry => entry.Name ?? entry.Kind;

export const page = {
  topics: () => ['config'],
  title: () => ({ name: 'Config entries' }),
  enter: ({ signal, redraw }) => { list = new Reading(() => get('config/', { signal }), redraw); },
  view: place => {
    list.follow(place.topic('config'));
    const { kind, service } = place.values;
    return html`<div class="title"><h1>${service ? `Config entries of ${service}` : kind ?? 'Config entries'}</h1>${filterBox(place, { hint: 'name or kind' })}<span class="gap"></span>
        <select aria-label="New entry" @change=${event => event.target.value && go(`${link('config', event.target.value, service ?? 'new')}?new=1`)}><option value="">New entry...</option>${kinds.map(each => html`<option value=${each}>${each}</option>`)}</select></div>
      ${list.view('config entries', all => {
        const found = all.filter(entry => (!kind || entry.Kind === kind) && (!service || nameOf(entry) === service)).filter(filter(place.query.get('filter') ?? '', ['Kind', 'Name']));
        return found.length ? html`<div class="scroll"><table class="plain-table"><thead><tr><th>Kind</th><th>Name</th><th>Index</th></tr></thead><tbody>${found.map(entry => html`<tr><td>${entry.Kind}</td><td><a href=${link('config', entry.Kind, nameOf(entry))}>${nameOf(entry)}</a></td><td>${entry.ModifyIndex}</td></tr>`)}</tbody></table></div>`
          : all.length ? html`<p class="empty">No entry fits.</p>` : empty('There are no config entries: services have their defaults.', 'praetor config write web.hcl', 'operator');
      })}`;
  },
};
