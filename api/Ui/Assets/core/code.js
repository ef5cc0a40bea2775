// Text of files: shown with line numbers and colours, and edited.
import { html, render } from './html.js';
import { post } from './api.js';
import { settings } from './settings.js';

const mostColoured = 64 * 1024, mostShown = 1024 * 1024;

/** What kind of text this is: by the name, else by its look. */
export function languageOf(name, text) {
  const extension = /\.(json|ya?ml|hcl|tf|toml|xml|html)$/i.exec(name)?.[1].toLowerCase();
  if (extension) return { yml: 'yaml', tf: 'hcl', html: 'xml' }[extension] ?? extension;
  const start = text.trimStart();
  if (/^[{[]/.test(start)) { try { JSON.parse(text); return 'json'; } catch { return start[0] === '{' && /"\s*:/.test(start) ? 'json' : ''; } }
  if (/^<\??[a-z]/i.test(start)) return 'xml';
  if (/^[\w-]+\s*(=|\{|"[^"]*"\s*\{)/m.test(start) && /[={]/.test(start)) return /\{/.test(start) ? 'hcl' : 'toml';
  return /^[\w./-]+:(\s|$)/m.test(start) && start.includes('\n') ? 'yaml' : '';
}

const tokens = /(#[^\n]*|\/\/[^\n]*|<!--[^]*?-->)|("(?:\\.|[^"\\\n])*"|'(?:[^'\\\n]|\\.)*')(\s*[:=])?|^([ \t-]*[\w./-]+)(?=\s*[:=])|\b(true|false|null|-?\d+(?:\.\d+)?)\b/gm;

/** Colours a text without markup, where the browser can. */
function colour(element) {
  if (!settings.hasColours || !globalThis.Highlight || element.textContent.length > mostColoured) return;
  const node = element.firstChild, ranges = { comment: [], text: [], name: [], value: [] };
  if (!(node instanceof Text)) return;
  for (const match of node.data.matchAll(tokens)) {
    const kind = match[1] ? 'comment' : match[2] ? match[3] ? 'name' : 'text' : match[4] ? 'name' : 'value';
    const range = new Range();
    range.setStart(node, match.index);
    range.setEnd(node, match.index + (match[2] ?? match[0]).length);
    ranges[kind].push(range);
  }
  for (const [kind, found] of Object.entries(ranges)) CSS.highlights.set(kind, new Highlight(...found));
}

const numbers = text => Array.from({ length: text.replace(/\n$/, '').split('\n').length }, (_, i) => i + 1).join('\n');

let last = {};

/** Shows a text. Its element stays while the page is drawn again, and so does a selection in it. */
export function code(text) {
  if (last.text === text && last.pre.isConnected) return last.view;
  const part = text.slice(0, mostShown), pre = Object.assign(document.createElement('pre'), { textContent: part, tabIndex: 0 });
  requestAnimationFrame(() => colour(pre));
  last = { text, pre, view: html`${text.length > mostShown ? html`<p class="banner">Only the first megabyte is shown.</p>` : ''}<div class="code"><div class="lines" aria-hidden="true">${numbers(part)}</div>${pre}</div>` };
  return last.view;
}

/** Bytes as people read them when they are no text. */
export function hex(bytes, most = 4096) {
  const lines = [];
  for (let at = 0; at < Math.min(bytes.length, most); at += 16) {
    const part = [...bytes.subarray(at, at + 16)];
    lines.push(`${at.toString(16).padStart(8, '0')}  ${part.map(byte => byte.toString(16).padStart(2, '0')).join(' ').padEnd(47)}  ${part.map(byte => byte > 31 && byte < 127 ? String.fromCharCode(byte) : '.').join('')}`);
  }
  return html`<pre class="output" tabindex="0">${lines.join('\n')}${bytes.length > most ? `\n... ${bytes.length - most} more bytes` : ''}</pre>`;
}

/** What breaks YAML files in practice. It finds no error in many wrong files, so it never says "valid". */
function checkYaml(text) {
  const problems = [], keys = [];
  text.split('\n').forEach((line, i) => {
    const say = (column, what) => problems.push({ line: i + 1, column, text: what });
    if (/^ *\t/.test(line)) say(line.indexOf('\t') + 1, 'a tab cannot indent YAML');
    const plain = line.replace(/\s#.*$/, '');
    if ((plain.match(/(?<!\\)"/g) ?? []).length % 2) say(plain.indexOf('"') + 1, 'a quote is not closed in this line');
    const [, indent, name] = /^( *)([^\s#:'"[{][^:#]*):(\s|$)/.exec(line) ?? [];
    if (name === undefined) return;
    keys.length = indent.length + 1;
    const here = keys[indent.length] ??= new Set();
    if (!/^\s*-/.test(line) && here.has(name)) say(indent.length + 1, `"${name}" occurs twice`);
    here.add(name);
  });
  return problems;
}

const ruleWords = /^((agent|key|node|service|session|event|query)(_prefix)?|acl|keyring|operator|mesh|peering|policy|intentions)$/i;

/** The language of rules ignores words that it does not know, so a misspelt rule would do nothing. */
const unknownRules = text => text.replace(/"(?:\\.|[^"\\\n])*"|(?:#|\/\/).*|\/\*[^]*?\*\//g, skipped => skipped.replace(/./g, '.')).split('\n').flatMap((line, i) =>
  [...line.matchAll(/(?:^|[{}])\s*([\w-]+)/g)].filter(([, word]) => !ruleWords.test(word)).map(found => ({ line: i + 1, column: found.index + 1, text: `"${found[1]}" is unknown, and has no effect` })));

/** Finds errors: [{line, column, text}]. JSON and YAML in the page, all else by the agent, which has the real parser. */
export async function check(language, text, signal) {
  if (language === 'yaml') return checkYaml(text);
  if (language === 'json') {
    try { JSON.parse(text); return []; } catch (wrong) {
      const at = Number(/position (\d+)/.exec(wrong.message)?.[1] ?? text.length), before = text.slice(0, at).split('\n');
      return [{ line: before.length, column: before.at(-1).length + 1, text: wrong.message.replace(/ in JSON at position.*/, '') }];
    }
  }
  if (!['hcl', 'acl-rules', 'config-entry'].includes(language)) return [];
  return [...await post(`internal/ui/check?as=${language}`, text, { signal }), ...language === 'acl-rules' ? unknownRules(text) : []];
}

const lineHeight = 18;

/** Finds text in a textarea. Enter goes to the next hit, with Shift to the one before; Escape goes on editing there. */
function finder(area) {
  const bar = Object.assign(document.createElement('div'), { className: 'title finder' });
  let wanted = '', at = 0;
  function find(step) {
    const hits = wanted ? [...area.value.matchAll(new RegExp(wanted.replace(/\W/g, '\\$&'), 'gi'))] : [];
    if (!hits.length) return draw(wanted && 'Not found');
    at = (at + step + hits.length) % hits.length;
    const start = hits[at].index, end = start + wanted.length, lines = area.value.slice(0, start).split('\n');
    area.setSelectionRange(start, end);
    area.closest('dialog, main').scrollBy(0, area.getBoundingClientRect().top + lines.length * lineHeight - innerHeight / 2);
    // Browsers do not show the selection of a field without the focus.
    return draw(html`${at + 1} of ${hits.length}, line ${lines.length}: <code>${lines.at(-1).slice(-30)}<mark>${hits[at][0]}</mark>${area.value.slice(end, end + 30).split('\n')[0]}</code>`);
  }
  function press(event) {
    if (event.key === 'Enter') find(event.shiftKey ? -1 : 1);
    else if (event.key === 'Escape') area.focus();
    else return;
    event.preventDefault();
    event.stopPropagation();
  }
  const draw = result => render(html`<input aria-label="Find in the text" placeholder="Find (Ctrl F)" @keydown=${press} @input=${event => { wanted = event.target.value; at = 0; find(0); }}>
    <span class="dim" role="status">${result}</span>`, bar);
  draw('');
  return bar;
}

/**
 * A place to edit a text. Calls `changed(text, problems)` at each key and once more when it was checked.
 * @param {{text: string, language: string, label: string, changed: (text: string, problems: {line: number, column: number, text: string}[]) => void, save?: () => void, help?: (beforeCursor: string) => unknown}} options
 */
export function editor({ text, language, label, changed, save, help }) {
  const lines = Object.assign(document.createElement('div'), { className: 'lines', ariaHidden: 'true', textContent: numbers(text) });
  const area = Object.assign(document.createElement('textarea'), { value: text, spellcheck: false, ariaLabel: label });
  const host = document.createElement('div'), bar = finder(area);
  const hints = Object.assign(document.createElement('div'), { className: 'hints' });
  render(html`${bar}<div class="code">${lines}${area}</div>${hints}`, host);
  if (help) for (const move of ['input', 'keyup', 'click']) area.addEventListener(move, () => render(html`${help(area.value.slice(0, area.selectionStart))}`, hints));
  // A textarea turns every line end into LF.
  const hasCrLf = text.includes('\r\n') && !/(?<!\r)\n/.test(text);
  const typed = () => hasCrLf ? area.value.replaceAll('\n', '\r\n') : area.value;
  let timer = 0, abort = new AbortController();
  const fit = () => {
    lines.textContent = numbers(area.value);
    area.style.height = `${Math.max(240, area.value.split('\n').length * lineHeight + 24)}px`;
  };
  const examine = () => {
    clearTimeout(timer);
    abort.abort();
    abort = new AbortController();
    const { signal } = abort;
    timer = setTimeout(async () => {
      const problems = await check(language, area.value, signal).catch(() => []);
      if (!signal.aborted) changed(typed(), problems);
    }, 300);
  };
  area.addEventListener('input', () => { fit(); changed(typed(), []); examine(); });
  area.addEventListener('keydown', event => {
    if (event.key === 'Tab' && !event.shiftKey) {
      event.preventDefault();
      document.execCommand('insertText', false, '  ');
    } else if (event.key === 's' && (event.ctrlKey || event.metaKey)) {
      event.preventDefault();
      save?.();
    } else if (event.key === 'f' && (event.ctrlKey || event.metaKey)) {
      event.preventDefault();
      bar.querySelector('input').focus();
    }
  });
  fit();
  if (text) examine();
  return Object.assign(host, { focusText: () => area.focus(), replace: next => { area.value = next; fit(); changed(next, []); examine(); } });
}
