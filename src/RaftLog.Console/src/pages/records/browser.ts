import { html, nothing } from 'lit';
import { customElement, property, state } from 'lit/decorators.js';
import { pollInterval } from '../../api/intervals';
import type { LogRecord, Partition, Records } from '../../api/shapes';
import { Actions } from '../../parts/actions';
import { dataWarnings } from '../../parts/response';
import { choice, empty, notice, status, toggle, valueOf, type Options } from '../../parts/blocks';
import { icon } from '../../parts/icons';
import { Listing } from '../../parts/listing';
import { Page } from '../../parts/page';
import type { Table } from '../../parts/table';
import { parameter, updateQuery, type Query } from '../../shell/route';
import { bytes, localTime, plural, timestamp } from '../../text/format';
import { ExportDialog, partlyOrdered } from './export';
import { payloadPreview } from './payload';
import { hasInternalFormat, idOf, internalFormat } from './record';

const starts: Options = [
    ['', 'Newest first'],
    ['oldest', 'Oldest first'],
    ['time', 'From a time'],
    ['offset', 'From an offset'],
];

/** The bytes loaded per key, value and header for the list. Opening a record loads more. */
const previewBytes = 1024;

/** Clears the URL parameters that are specific to one page of records. */
const clearPage = { page: null, open: null };

/** Lists a topic's records. Follows the newest records live, except while the user searches, pages or views a record. */
@customElement('rl-records')
export class RecordBrowser extends Page {
    @property() topic = '';
    @property({ attribute: false }) partitions: readonly Partition[] = [];

    @state() private isHoveredOrFocused = false;

    readonly #records = new Listing<LogRecord, Records>(
        this,
        () => `topics/${encodeURIComponent(this.topic)}/records`,
        () => this.filters,
        {
            intervalMs: ({ scannedBytes }) => pollInterval.records(parameter('partition') ? 1 : this.partitions.length, scannedBytes),
            repeats: () => this.isLive,
            version: () => this.logVersion,
        },
    );
    readonly #actions = new Actions(this);

    private get filters(): Query {
        return { ...seek(), internalFormat: internalFormat(this.topic) };
    }

    /** A fetch wakes a quiesced Raft group; reporting offsets does not. So an idle topic is fetched again only if data was missing. */
    private get logVersion(): string | undefined {
        if (this.#records.value?.missing.length) return undefined;
        return this.partitions.map((one) => [one.startOffset, one.stableOffset, one.bytes]).join();
    }

    /** Rows of a busy topic would move away under the pointer or the keyboard's focus. */
    private get isLive(): boolean {
        const { value } = this.#records;
        const isHeld = this.isHoveredOrFocused && value?.nextPageToken != null;
        return !isHeld && !value?.items.some(isOpen) && !['q', 'where', 'from', 'page'].some(parameter);
    }

    private get awaitsTransaction(): boolean {
        const chosen = String(seek().partition ?? '');
        return this.partitions.some((one) => (!chosen || chosen === String(one.partition)) && one.stableOffset !== one.endOffset);
    }

    protected override firstUpdated(): void {
        const trackFocus = () => (this.isHoveredOrFocused = this.querySelector('tbody:hover, tbody :focus-visible') !== null);
        for (const type of ['pointerover', 'pointerleave', 'focusin', 'focusout']) this.addEventListener(type, trackFocus);
    }

    protected override render() {
        const { value, problem } = this.#records;
        const searched = `Searched ${plural(value?.scannedRecords ?? 0, 'record')}, ${bytes(value?.scannedBytes)}`;
        return html`
            <div class="toolbar">
                ${searchBox('q', 'Search keys, values and headers')} ${searchBox('where', 'Field filter', 'Field filter, such as country=DE')}
                ${choice('Partition', 'partition', this.partitionOptions(), clearPage)}
                ${choice('Show', 'from', starts, { ...clearPage, at: null })} ${startBox()}
                ${hasInternalFormat(this.topic) ? toggle('Raw bytes', 'raw') : nothing}
                <div class="actions">
                    ${this.awaitsTransaction ? status('quiet', 'An open transaction holds back newer records') : nothing}
                    ${this.isLive && !problem ? status('accent', 'Live') : html`<button @click=${() => this.#records.refresh()}>Refresh</button>`}
                    ${value ? this.#actions.button('Export', () => new ExportDialog(this.topic, this.filters)) : nothing}
                </div>
            </div>
            ${dataWarnings(this.#records)} ${value?.isMerged === false ? notice('quiet', partlyOrdered) : nothing} ${this.#actions.receipt()}
            ${this.#records.show('record', this.table(searched), isFiltered() ? searched : plural(value?.items.length ?? 0, 'record'))}
        `;
    }

    /** An offset needs a partition. The default is partition 0. */
    private partitionOptions(): Options {
        const each = Array.from({ length: this.partitions.length }, (_, i) => [String(i), String(i)] as const);
        return parameter('from') === 'offset' ? each : [['', 'All'], ...each];
    }

    private table(searched: string): Table<LogRecord> {
        const isJson = internalFormat(this.topic) !== null;
        return {
            label: 'Records',
            key: idOf,
            columns: [
                { title: 'Offset', cell: opener },
                { title: 'Partition', cell: (record) => record.partition, classes: 'number minor' },
                { title: 'Time', cell: (record) => timestamp(record.timestamp), classes: 'quiet minor' },
                { title: 'Key', cell: (record) => payloadPreview(record.key), classes: isJson ? 'fill' : 'name minor' },
                { title: 'Value', cell: (record) => payloadPreview(record.value), classes: isJson ? 'fill' : 'fill most' },
                { title: isJson ? 'JSON size' : 'Size', cell: (record) => bytes(record.value?.size), classes: 'number quiet minor' },
            ],
            below: (record) => isOpen(record) && html`<rl-record .topic=${this.topic} .record=${record}></rl-record>`,
            empty: this.nothingFound(searched),
        };
    }

    private nothingFound(searched: string) {
        if (this.#records.value?.nextPageToken) return empty('No matches yet', `${searched}. Select Next to continue.`);
        if (isFiltered()) return empty('No record matches', `${searched}.`);
        if (this.awaitsTransaction)
            return empty('No records here yet', 'Records after the last stable offset appear when the open transaction ends.');
        if (parameter('at') || parameter('partition') || parameter('page'))
            return empty('No records here', 'Try another partition, or an earlier time or offset.');
        return empty('No records yet', 'Produce a record to see it here.', `echo hello | raftlog produce ${this.topic}`);
    }
}

function seek(): Query {
    const from = parameter('from');
    return {
        search: parameter('q'),
        where: parameter('where'),
        partition: parameter('partition') || (from === 'offset' ? 0 : null),
        order: from ? 'oldest' : 'newest',
        offset: from === 'offset' ? parameter('at') : null,
        time: from === 'time' ? parameter('at') : null,
        valueBytes: previewBytes,
    };
}

function isFiltered(): boolean {
    return ['q', 'where'].some(parameter);
}

/** A scan is expensive, so it starts only at Enter, or when the box is cleared. */
function searchBox(name: string, label: string, placeholder = label) {
    return html`
        <input
            type="search"
            aria-label=${label}
            placeholder=${placeholder}
            spellcheck="false"
            .value=${parameter(name)}
            @change=${(event: Event) => updateQuery({ ...clearPage, [name]: valueOf(event) })}
            @input=${(event: Event) => valueOf(event) || updateQuery({ ...clearPage, [name]: null })}
        />
    `;
}

function isOpen(record: LogRecord): boolean {
    return parameter('open') === idOf(record);
}

function startBox() {
    const at = parameter('at');
    const start = (value: string | number | null) => updateQuery({ ...clearPage, at: value });
    switch (parameter('from')) {
        case 'offset':
            return html`
                <input
                    aria-label="Offset"
                    inputmode="numeric"
                    size="12"
                    placeholder="Offset"
                    .value=${at}
                    @change=${(event: Event) => start(valueOf(event).replace(/[\s,]/g, ''))}
                />
            `;
        case 'time':
            return html`
                <input
                    aria-label="Time"
                    type="datetime-local"
                    step="1"
                    value=${at && localTime(Number(at))}
                    @change=${(event: Event) => start(Date.parse(valueOf(event)) || null)}
                />
            `;
        default:
            return nothing;
    }
}

function opener(record: LogRecord) {
    const flip = () => updateQuery({ open: isOpen(record) ? null : idOf(record) });
    return html`
        <button
            class="opener"
            aria-expanded=${isOpen(record)}
            aria-label="Offset ${record.offset} of partition ${record.partition}"
            @click=${flip}
        >
            ${icon('down')}${record.offset}
        </button>
    `;
}
