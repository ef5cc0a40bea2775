// What an archive of the state says of itself, read in the page: a wrong file is noticed before anything is sent.

const block = 512, mostMeta = 1024 * 1024;
const latin = new TextDecoder('latin1');

/** Takes bytes from a stream, as many as are wanted. */
class Source {
  constructor(stream) { Object.assign(this, { reader: stream.getReader(), rest: new Uint8Array() }); }

  /** The next bytes; fewer at the end. With `isKept` false they are only passed over. */
  async take(size, isKept = true) {
    const parts = [];
    for (let missing = size; missing > 0;) {
      if (!this.rest.length) {
        const { done, value } = await this.reader.read();
        if (done) break;
        this.rest = value;
      }
      const part = this.rest.subarray(0, missing);
      if (isKept) parts.push(part);
      this.rest = this.rest.subarray(part.length);
      missing -= part.length;
    }
    return new Uint8Array(await new Blob(parts).arrayBuffer());
  }
}

/** The next file of a tar: name and size; null at its end. */
async function next(source) {
  const head = await source.take(block);
  if (head.length < block || !head[0]) return null;
  if (latin.decode(head.subarray(257, 262)) !== 'ustar') throw new Error('It holds no tar.');
  const text = (from, length) => latin.decode(head.subarray(from, from + length)).replace(/\0.*$/s, '').trim();
  // Sizes from 8 GiB on are written as a number, not as octal digits.
  const size = head[124] & 0x80 ? head.subarray(128, 136).reduce((sum, byte) => sum * 256 + byte, 0) : parseInt(text(124, 12), 8);
  return { name: text(0, 100), size, padding: (block - size % block) % block };
}

/** Reads as far as the beginning of the state, which may have gigabytes. */
async function metaOf(source) {
  let meta;
  for (let entry = await next(source); entry; entry = await next(source)) {
    let left = entry.size + entry.padding;
    const read = size => { left -= size; return source.take(size); };
    if (entry.name === 'meta.json' && entry.size <= mostMeta) meta = JSON.parse(new TextDecoder().decode(await read(entry.size)));
    if (entry.name === 'state.bin' && meta) return meta;
    await source.take(left, false);
  }
  throw new Error('It lacks meta.json or state.bin.');
}

/** Reads `meta.json` of an archive: index, term, size in bytes, and the time in ms since 1970. Throws an error that says what is wrong with the file. */
export async function inspect(file) {
  const source = new Source(file.stream().pipeThrough(new DecompressionStream('gzip')));
  try {
    const meta = await metaOf(source);
    if (meta?.Version !== 1) throw new Error(`Its format has version ${meta?.Version}, and only 1 is known.`);
    return { version: meta.Version, index: meta.Index, term: meta.Term, size: meta.Size, time: Number(String(meta.ID).split('-').at(-1)) || 0 };
  } catch (failure) {
    const why = failure instanceof TypeError ? 'It is not compressed with gzip, or damaged.' : failure instanceof SyntaxError ? 'Its meta.json is damaged.' : failure.message;
    throw new Error(`${file.name} cannot be restored. ${why}`);
  } finally {
    source.reader.cancel().catch(() => {});
  }
}
