// An address without a page.
import { datacenter } from '../core/api.js';
import { html } from '../core/html.js';
import { palette } from '../core/palette.js';

const texts = {
  scope: name => ['Not part of this edition', `Namespaces and partitions${name ? ` such as "${name}"` : ''} are features of Consul Enterprise.`],
  datacenter: name => [`There is no datacenter ${name}`, 'This datacenter is unknown. Known datacenters:'],
  address: () => ['Nothing is here', 'This address belongs to no page.'],
};

export const page = {
  title: () => ({ name: 'Not found' }),
  view: ({ scope, values: { why = scope, name, known = [datacenter.name] } }) => {
    const [title, text] = texts[why](name);
    return html`<h1>${title}</h1><p>${text}</p>
      <p>${known.map(each => html`<a class="button" href=${encodeURIComponent(each)}>Overview of ${each}</a> `)} ${name && why === 'address' ? html`<button type="button" @click=${() => palette(name)}>Search for "${name}"</button>` : ''}</p>`;
  },
};
