// A table of any length. Only the rows that can be seen exist in the document, so the height of its box must come from outside.
import { html, keyed, render } from './html.js';
import { isInPair, options as keyOptions } from './keys.js';

const spare = 5;
/** Made when texts are first compared, because that takes longer than to draw the rows. */
let collator;
const compare = (a, b) => typeof a === 'number' && typeof b === 'number' ? a - b : (collator ??= new Intl.Collator('en', { numeric: true })).compare(a ?? '', b ?? '');
/** How long a changed row is tinted. */
const tintTime = 2000;

/**
 * @typedef {{name: string, title: string, width?: string, isNumber?: boolean, view?: (row: any) => any, sort?: (row: any) => any, isWide?: boolean, isFixed?: boolean}} Column
 * title: heading; width: of the grid column; view: cell; sort: what to sort by; isWide: dropped on narrow screens; isFixed: not offered for hiding.
 */

export class Table {
  /** @param {{label: string, columns: Column[], key: string, rowHeight?: number, open?: (row: any) => string | undefined, peek?: (row: any) => void, onSort?: (sort: string) => void, isSelectable?: boolean}} options */
  constructor(options) {
    Object.assign(this, { rows: [], held: [], shownAt: 0, allColumns: options.columns, sort: '', selected: new Set(), current: undefined, top: 0, size: 32, frame: 0, isSelectable: false }, options);
    this.host = document.createElement('div');
    this.host.className = 'table';
    this.host.tabIndex = 0;
    this.host.setAttribute('role', 'grid');
    this.host.setAttribute('aria-label', this.label);
    if (this.isSelectable) this.host.setAttribute('aria-multiselectable', 'true');
    this.host.addEventListener('scroll', () => this.later(), { passive: true });
    this.host.addEventListener('keydown', event => this.press(event));
    this.host.addEventListener('dblclick', () => this.enter());
    new ResizeObserver(() => this.later()).observe(this.host);
    /** The button behind which new rows wait. The page gives it a place. */
    this.news = document.createElement('span');
    this.hide([]);
  }

  /** Shows all columns but these. */
  hide(names) {
    this.columns = this.allColumns.filter(column => !names.includes(column.name));
    this.host.style.setProperty('--columns', this.columns.map(column => column.width ?? 'minmax(0, 1fr)').join(' '));
    return this;
  }

  get rowSize() { return this.rowHeight ?? (Number.parseFloat(getComputedStyle(document.documentElement).getPropertyValue('--row')) || 32); }

  /** Shows other rows. Scroll, focus and selection stay with their keys. New rows wait unless the list is at its top. Rows of one `group` stand together. */
  set(rows, sort = this.sort) {
    const first = Math.floor(this.top / this.size), anchors = first && sort === this.sort ? this.rows.slice(first, first + 3) : [];
    if (!anchors.length) this.shownAt = performance.now();
    const isHeld = row => row.addedAt > this.shownAt;
    this.sort = sort;
    this.held = rows.filter(isHeld);
    this.rows = this.sorted(this.held.length ? rows.filter(row => !isHeld(row)) : rows);
    if (this.rows[0]?.group) this.rows = this.rows.toSorted((a, b) => compare(a.group, b.group));
    // The rows on the screen stay there when others come or go above them. One of the three may itself have moved.
    const [, shift] = anchors.map((anchor, i) => this.rows.findIndex(row => row[this.key] === anchor[this.key]) - first - i).sort((a, b) => a - b);
    if (shift) this.top = this.host.scrollTop += shift * this.size;
    // After the page has placed the table, and in the same frame.
    queueMicrotask(() => this.draw());
    return this.host;
  }

  /** Lets the rows in that wait. */
  release() {
    this.shownAt = performance.now();
    this.set([...this.rows, ...this.held]);
  }

  goToNews() {
    this.current = this.held[0]?.[this.key];
    this.release();
    this.draw();
    this.move(0);
    this.host.focus();
  }

  sorted(rows) {
    const column = this.allColumns.find(each => each.name === this.sort.replace('-', ''));
    if (!column) return rows;
    const valueOf = column.sort ?? (row => row[column.name]);
    const sign = this.sort[0] === '-' ? -1 : 1;
    return rows.map(row => [valueOf(row), row]).sort(([a], [b]) => sign * compare(a, b)).map(([, row]) => row);
  }

  later() { this.frame ||= requestAnimationFrame(() => { this.frame = 0; this.draw(); }); }

  draw() {
    const size = this.rowSize, needed = (this.rows.length + 1) * size + 2;
    // A short list takes only the height that it needs; a long one what the page leaves.
    Object.assign(this.host.style, { flexBasis: `${needed}px`, minHeight: `${Math.min(needed, 5 * size)}px` });
    const { scrollTop, clientHeight } = this.host;
    Object.assign(this, { top: scrollTop, size });
    if (this.held.length && scrollTop < size) this.release();
    render(this.held.length ? html`<button type="button" class="small main" @click=${() => this.goToNews()}>${this.held.length} new</button>` : '', this.news);
    const first = Math.max(0, Math.floor(scrollTop / size) - spare);
    const last = Math.min(this.rows.length, Math.ceil((scrollTop + (clientHeight || 600)) / size) + spare);
    const now = performance.now();
    this.host.setAttribute('aria-rowcount', this.rows.length + 1);
    this.host.setAttribute('aria-colcount', this.columns.length);
    render(html`
      <div class="head" role="row" aria-rowindex="1">${this.columns.map(column => this.heading(column))}</div>
      <div class="space" role="presentation"></div>
      ${this.rows.slice(first, last).map((row, i) => keyed(row[this.key], this.row(row, first + i, now)))}`, this.host);
    this.host.querySelector('.space').style.height = `${this.rows.length * size}px`;
    this.host.querySelectorAll('[data-at]').forEach(element => { element.style.transform = `translateY(${Number(element.dataset.at) * size}px)`; });
  }

  heading(column) {
    const isSorted = this.sort.replace('-', '') === column.name;
    const order = isSorted ? this.sort[0] === '-' ? 'descending' : 'ascending' : 'none';
    return html`<span role="columnheader" aria-sort=${order} class=${column.isNumber ? 'number' : ''}>
      <button type="button" class="plain" @click=${() => this.order(column.name)}>${column.title}${isSorted ? html`<i class=${order} aria-hidden="true"></i>` : ''}</button></span>`;
  }

  row(row, at, now) {
    const key = row[this.key];
    const classes = ['row', key === this.current && 'current', this.selected.has(key) && 'selected', now - (row.changedAt || -tintTime) < tintTime && 'changed', row.tone].filter(Boolean).join(' ');
    return html`<div class=${classes} role="row" id=${`${this.label}-${at}`.replaceAll(' ', '-')} data-at=${at} aria-rowindex=${at + 2} aria-selected=${this.selected.has(key) || key === this.current} @click=${event => this.choose(row, event)}>
      ${this.columns.map(column => html`<span role="gridcell" class=${column.isNumber ? 'number' : ''}>${column.view ? column.view(row) : row[column.name]}</span>`)}</div>`;
  }

  order(name) {
    this.set([...this.rows, ...this.held], this.sort === name ? `-${name}` : name);
    this.onSort?.(this.sort);
  }

  choose(row, event) {
    if (event.target.closest('a, button')) return;
    this.current = row[this.key];
    if (event.ctrlKey || event.metaKey) this.toggle(this.current);
    this.later();
    this.peek?.(row);
  }

  toggle(key) {
    if (this.isSelectable && !this.selected.delete(key)) this.selected.add(key);
    this.onSelect?.(this.selected);
    this.later();
  }

  get currentRow() { return this.rows.find(row => row[this.key] === this.current); }

  enter(isNew = false) {
    const row = this.currentRow, to = row && this.open?.(row);
    if (!to) return;
    const anchor = Object.assign(document.createElement('a'), { href: to, target: isNew ? '_blank' : '' });
    this.host.append(anchor);
    anchor.click();
    anchor.remove();
  }

  press(event) {
    if (event.ctrlKey || event.metaKey || event.altKey || isInPair() || /^\w$/.test(event.key) && !keyOptions.hasLetters) return;
    if (event.target.closest('button, a, input') && /^( |Enter)$/.test(event.key)) return;
    const page = Math.max(1, Math.floor(this.host.clientHeight / this.rowSize) - 2);
    const steps = { ArrowDown: 1, j: 1, ArrowUp: -1, k: -1, PageDown: page, PageUp: -page, Home: -Infinity, End: Infinity };
    if (event.key in steps) this.move(steps[event.key]);
    else if (event.key === 'Enter') this.enter();
    else if (event.key === 'o') this.enter(true);
    else if (event.key === 'x' && this.current !== undefined) this.toggle(this.current);
    else if (event.key === ' ' && this.peek && this.currentRow) this.peek(this.currentRow, true);
    else return;
    event.preventDefault();
    event.stopPropagation();
  }

  move(step) {
    if (!this.rows.length) return;
    const at = this.rows.findIndex(row => row[this.key] === this.current);
    const next = Math.min(this.rows.length - 1, Math.max(0, at < 0 ? 0 : at + step));
    this.current = this.rows[next][this.key];
    const size = this.rowSize, { scrollTop, clientHeight } = this.host, y = next * size;
    if (y < scrollTop) this.host.scrollTop = y;
    else if (y + 2 * size > scrollTop + clientHeight) this.host.scrollTop = y + 2 * size - clientHeight;
    this.host.setAttribute('aria-activedescendant', `${this.label}-${next}`.replaceAll(' ', '-'));
    this.later();
    this.peek?.(this.rows[next]);
  }
}
