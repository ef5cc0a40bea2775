// The HTTP API, to try.
import { ask, asCurl, get, inPath } from '../core/api.js';
import { confirm, copyButton } from '../core/dialog.js';
import { html } from '../core/html.js';
import { Reading } from '../core/parts.js';
import { link } from '../core/router.js';

const PATH_PARAMETER = /\{\w+\}/g;

/** True for the path of a folder of keys. It gets no form: that of a key has all its parameters, and more. */
const isFolder = path => path.endsWith('/');

let description;
let state = { filter: '', method: 'GET', path: 'catalog/services', body: '', answer: null };

async function run(place) {
  const { method, path, body } = state;
  if (method !== 'GET' && !await confirm({ title: `${method} ${path}?`, action: 'Send', request: [method, path, body || undefined], text: 'This can change the cluster.' })) return;
  const begun = performance.now();
  try {
    const answer = await ask(method, path, { body: body || undefined, signal: place.signal }), text = await answer.text();
    state.answer = { status: answer.status, time: performance.now() - begun, index: answer.headers.get('X-Consul-Index'), isFiltered: answer.headers.get('X-Consul-Results-Filtered-By-ACLs') === 'true', text: (() => { try { return JSON.stringify(JSON.parse(text), null, 2); } catch { return text; } })() };
  } catch (failure) {
    state.answer = { status: failure.status, time: performance.now() - begun, text: failure.message };
  }
  place.redraw();
}

const endpoints = ({ paths }) => Object.entries(paths).flatMap(([path, methods]) => Object.entries(methods).filter(([method]) => /^(get|put|post|delete)$/.test(method)).map(([method, about]) => ({ method: method.toUpperCase(), path: path.replace('/v1/', ''), room: about.tags[0], text: about.summary ?? '' }))).sort((a, b) => a.path.localeCompare(b.path));

const decoded = text => { try { return decodeURIComponent(text); } catch { return text; } };

/** The described path that a typed one fits most exactly, and the values of its parameters. */
function match(paths, typed) {
  const valuesIn = name => new RegExp(`^${name.replace(PATH_PARAMETER, '(.*?)')}$`, 's').exec(`/v1/${typed}`)?.slice(1);
  const fixedLength = name => name.replace(PATH_PARAMETER, '').length;
  const fitting = Object.keys(paths).filter(name => !isFolder(name) && valuesIn(name));
  const [name] = fitting.sort((a, b) => fixedLength(b) - fixedLength(a) || a.length - b.length);
  return { name, values: name && valuesIn(name) };
}

/** The parameters of the endpoint that the path leads to. The path is the only place of their values, so it can still be typed. */
function parameters({ paths, components }, redraw) {
  const [, path, search] = /^([^?]*)\??(.*)$/s.exec(state.path), query = new URLSearchParams(search);
  const { name, values } = match(paths, path);
  const operation = paths[name]?.[state.method.toLowerCase()];
  if (!operation) return '';
  const write = next => { state.path = query.size ? `${next}?${query}` : next; redraw(); };
  const set = (key, value) => { if (value) query.set(key, value === true ? '' : value); else query.delete(key); write(path); };
  function setInPath(at, text) {
    const parts = values.with(at, inPath(text));
    write(name.replace('/v1/', '').replace(PATH_PARAMETER, () => parts.shift()));
  }
  function field({ name: key, in: where, description: meaning, schema }, at) {
    const help = html` <span class="dim">${meaning}</span>`;
    if (where === 'path') {
      const input = html`<input .value=${decoded(values[at])} @input=${event => setInPath(at, event.target.value)}>`;
      return html`<label>${key === 'kind' ? 'Kind' : 'Name'} in the path${input}${help}</label>`;
    }
    // A flag is sent without a value, which `set` does for true.
    const isFlag = schema.enum?.[0] === 'true', whenChecked = isFlag ? true : 'true';
    const toggle = event => set(key, event.target.checked && whenChecked);
    return isFlag || schema.type === 'boolean'
      ? html`<label><input type="checkbox" .checked=${query.has(key)} @change=${toggle}>${key}${help}</label>`
      : html`<label>${key}<input .value=${query.get(key) ?? ''} @input=${event => set(key, event.target.value)}>${help}</label>`;
  }
  // Those of the path come first, so that `field` gets their place in it.
  const resolved = each => each.$ref ? components.parameters[each.$ref.split('/').at(-1)] : each;
  return html`<div class="fields">${[...paths[name].parameters ?? [], ...operation.parameters ?? []].map(resolved).map(field)}</div>`;
}

export const page = {
  title: () => ({ name: 'API' }),
  enter: ({ signal, redraw }) => { description = new Reading(() => get('openapi.json', { signal }), redraw); },
  view: place => {
    const { method, path, body, answer } = state, line = asCurl(method, path, body || undefined);
    return html`<div class="title"><h1>API</h1><span class="gap"></span><a class="button" href=${link('queries')}>Prepared queries</a></div><section class="card"><div class="title"><select aria-label="Method" @change=${event => { state.method = event.target.value; place.redraw(); }}>${['GET', 'PUT', 'POST', 'DELETE'].map(each => html`<option ?selected=${each === method}>${each}</option>`)}</select>
        <span class="mono">/v1/</span><input class="mono" size="60" aria-label="Path" .value=${path} @input=${event => { state.path = event.target.value; place.redraw(); }} @keydown=${event => event.key === 'Enter' && run(place)}><button type="button" class="main" @click=${() => run(place)}>Send</button></div>
        ${description.value && parameters(description.value, place.redraw)}
        ${method === 'GET' ? '' : html`<label>Body<textarea rows="4" .value=${body} @input=${event => { state.body = event.target.value; }}></textarea></label>`}
        <p><code class="dim">${line}</code> ${copyButton(line)}</p>
        ${answer ? html`<p>Status <b class=${answer.status < 400 && answer.status ? 'ok' : 'bad'}>${answer.status}</b> after ${answer.time.toFixed(0)} ms${answer.index ? `, index ${answer.index}` : ''}${answer.isFiltered ? ', some entries are hidden from your token' : ''}</p><pre class="output" tabindex="0">${answer.text}</pre>` : ''}</section>
      <section class="card"><div class="title"><h2>Endpoints</h2><input type="search" aria-label="Find an endpoint" placeholder="Find an endpoint" @input=${event => { state.filter = event.target.value.toLowerCase(); place.redraw(); }}></div>
        ${description.view('the description', found => [...Map.groupBy(endpoints(found).filter(each => !isFolder(each.path) && `${each.method} ${each.path} ${each.text}`.toLowerCase().includes(state.filter)), each => each.room)].map(([room, all]) => html`<h3>${room}</h3><ul class="list">${all.map(each => html`<li><span class="tag method">${each.method}</span>
          <a href="#" @click=${event => { event.preventDefault(); Object.assign(state, { method: each.method, path: each.path.replace(PATH_PARAMETER, ''), answer: null }); place.redraw(); document.getElementById('main').scrollTop = 0; }}>${each.path}</a> <span class="why">${each.text}</span></li>`)}</ul>`))}</section>`;
  },
};
