import { html, nothing } from 'lit';
import { customElement, property } from 'lit/decorators.js';
import { Poll } from '../api/poll';
import type { Config, PartialResponse } from '../api/shapes';
import { renderResponse, dataWarnings } from '../parts/response';
import { empty, filterBox, tag, toggle } from '../parts/blocks';
import { Page } from '../parts/page';
import { pagedTable, type Table } from '../parts/table';
import { parameter } from '../shell/route';
import { visible } from '../text/decode';
import { bytes, duration, unknown } from '../text/format';

const sources = { topic: 'This topic', broker: 'This broker', cluster: 'Cluster default', file: 'broker.yaml', default: 'Default' };

const configs: Table<Config> = {
    label: 'Configs',
    key: (config) => config.name,
    columns: [
        {
            title: 'Name',
            cell: ({ name, documentation }) => html`<code>${name}</code> <small class="quiet minor">${documentation}</small>`,
            classes: 'prose',
        },
        { title: 'Value', cell: valueOf, classes: 'loose' },
        { title: 'Source', cell: ({ source }) => tag(sources[source], source === 'default' ? 'quiet' : 'accent') },
    ],
    empty: empty('No config matches'),
};

/** The configs of a topic or a broker, with their sources. Non-default configs come first. */
@customElement('rl-configs')
export class Configs extends Page {
    /** The topic's or the broker's path in the API. */
    @property() owner = '';

    readonly #configs = new Poll<{ items: Config[] } & Partial<PartialResponse>>(this, () => `${this.owner}/configs`, {
        intervalMs: () => 5000,
    });

    protected override render() {
        const isDefault = (config: Config) => config.source === 'default';
        const isWanted = (config: Config) =>
            config.name.includes(parameter('q').trim().toLowerCase()) && !(parameter('set') && isDefault(config));
        const rows = (items: Config[]) =>
            items.filter(isWanted).sort((a, b) => Number(isDefault(a)) - Number(isDefault(b)) || a.name.localeCompare(b.name));
        return html`
            <div class="toolbar">${filterBox('Search configs')} ${toggle('Hide defaults', 'set')}</div>
            ${dataWarnings(this.#configs)}
            <div class="card">${renderResponse(this.#configs, ({ items }) => pagedTable(configs, rows(items)))}</div>
        `;
    }
}

function valueOf({ name, value, isSensitive }: Config) {
    if (value === null) return html`<span class="quiet">${isSensitive ? 'Sensitive' : unknown}</span>`;
    const meaning = meaningOf(name, value);
    return html`
        <code>${visible(value)}</code>
        ${meaning ? html`<span class="quiet">${meaning}</span>` : nothing}
    `;
}

function meaningOf(name: string, value: string): string | undefined {
    if (value === '9223372036854775807' || (value === '-1' && name.includes('retention'))) return 'no limit';
    if (!(Number(value) >= 1024)) return undefined;
    return name.endsWith('.ms') ? duration(Number(value)) : name.endsWith('.bytes') ? bytes(Number(value)) : undefined;
}
