// The permissions of an intention as a form. It changes the text of the editor, and keeps the fields that it does not show.
import { html } from '../core/html.js';

const paths = { PathPrefix: 'begins with', PathExact: 'is', PathRegex: 'matches' };
const comparisons = { Exact: 'is', Prefix: 'begins with', Suffix: 'ends with', Contains: 'contains', Regex: 'matches', Present: 'is present' };
const words = text => text.split(/[\s,]+/).filter(Boolean);

function form(list, write) {
  const edit = change => event => { change(event.target.value); write(JSON.stringify(list, null, 2)); };
  const field = (label, value, change, hint = '') => html`<label>${label}<input placeholder=${hint} .value=${value ?? ''} @change=${edit(change)}></label>`;
  const choice = (label, options, chosen, change) => html`<label>${label}<select @change=${edit(change)}>${Object.entries(options).map(([name, title]) => html`<option value=${name} .selected=${name === chosen}>${title}</option>`)}</select></label>`;
  const button = (title, change) => html`<button type="button" class="small" @click=${edit(change)}>${title}</button>`;

  /** An object has one of several fields, whose name tells how its value is compared. */
  function comparison(label, object, kinds) {
    const names = Object.keys(kinds), kind = names.find(name => object[name]) ?? names.find(name => name in object) ?? names[0], value = kind === 'Present' ? '' : object[kind] ?? '';
    return html`${choice(`Comparison of the ${label.toLowerCase()}`, kinds, kind, next => { delete object[kind]; object[next] = next === 'Present' || value; })}
      ${kind === 'Present' ? '' : field(label, value, next => { object[kind] = next; })}`;
  }

  const header = (each, i, all) => html`<div class="fields">${field('Header', each.Name, name => { each.Name = name; })}${comparison('Value', each, comparisons)}
    ${choice('Matches if this is', { false: 'true', true: 'not true' }, String(!!each.Invert), next => { each.Invert = next === 'true'; })}<p>${button('Remove the header', () => all.splice(i, 1))}</p></div>`;

  function permission(each, i) {
    const http = each.HTTP ??= {}, providers = each.JWT?.Providers ?? [];
    const demand = names => { each.JWT = names.length ? { Providers: names.map(name => providers.find(known => known.Name === name) ?? { Name: name }) } : undefined; };
    return html`<fieldset class="card"><legend>Permission ${i + 1}</legend>
      <div class="fields">${choice('Action', { allow: 'allow', deny: 'deny' }, each.Action, next => { each.Action = next; })}${comparison('Path', http, paths)}
        ${field('Methods', http.Methods?.join(', '), next => { http.Methods = words(next.toUpperCase()); }, 'empty: all')}
        ${field('JWT providers', providers.map(known => known.Name).join(', '), next => demand(words(next)), 'empty: no token needed')}</div>
      ${http.Header?.map(header)}
      <p>${button('Add a header', () => (http.Header ??= []).push({ Name: '', Exact: '' }))} ${i ? button('Move up', () => list.splice(i - 1, 2, each, list[i - 1])) : ''}
        ${button('Remove the permission', () => list.splice(i, 1))}</p></fieldset>`;
  }

  return html`${list.map(permission)}<p>${button('Add a permission', () => list.push({ Action: 'allow', HTTP: { PathPrefix: '/' } }))} <span class="dim">The first one that matches decides.</span></p>`;
}

/** The form for a text in JSON. Calls `write` with the new text. */
export function permissions(text, write) {
  try { return form(JSON.parse(text), write); } catch { return html`<p class="warn">The text below is not a list of permissions.</p>`; }
}
