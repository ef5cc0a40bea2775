// The language of the filter boxes: words that must all occur, name:value, -not, /regular expression/.

const valueOf = (row, name) => {
  if (name.startsWith('meta.')) return (row.metas ?? [row.meta]).map(meta => meta?.[name.slice(5)]);
  const value = row[name] ?? row[`${name}s`];
  return value;
};

const has = (value, text) => Array.isArray(value) ? value.some(each => has(each, text)) : value && typeof value === 'object' ? has(Object.values(value), text) : String(value ?? '').toLowerCase().includes(text);

/** All that plain words look into, in one text. It is made once a row: rows are replaced when they change. */
const textOf = (row, searched) => row.searched ??= searched.map(field => Array.isArray(row[field]) ? row[field].join('\n') : row[field] ?? '').join('\n').toLowerCase();

/** Makes a test for rows. `searched` names the fields that plain words look into. */
export function filter(text, searched) {
  const tests = [];
  for (const [, not, expression, name, value] of text.matchAll(/(-?)(?:\/((?:\\.|[^/\\])+)\/|(?:(meta\.[\w-]+|[\w.]+):)?("[^"]*"|\S+))/g)) {
    let test;
    if (expression !== undefined) {
      let pattern;
      try { pattern = new RegExp(expression, 'i'); } catch { return Object.assign(() => false, { error: `/${expression}/ is no regular expression` }); }
      test = row => searched.some(field => { const found = row[field]; return Array.isArray(found) ? found.some(each => pattern.test(each)) : pattern.test(String(found ?? '')); });
    } else {
      const word = value.replaceAll('"', '').toLowerCase();
      test = name ? row => has(valueOf(row, name), word) : row => textOf(row, searched).includes(word);
    }
    tests.push(not ? row => !test(row) : test);
  }
  return row => tests.every(test => test(row));
}
