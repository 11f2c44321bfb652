import { html, nothing } from 'lit';
import { customElement, property } from 'lit/decorators.js';
import { Poll } from '../../api/poll';
import type { LogRecord, Produced, Records } from '../../api/shapes';
import { Actions } from '../../parts/actions';
import { notice } from '../../parts/blocks';
import { View } from '../../parts/view';
import { href, parameter, queryString } from '../../shell/route';
import { count, timestamp } from '../../text/format';
import { payloadPreview } from './payload';
import { resendDialog, tombstoneDialog } from './resend';

/** The limit per key, value and header. More would take a browser seconds to render. */
const shownBytesMax = 1024 * 1024;

export function idOf({ partition, offset }: Produced): string {
    return `${partition}-${offset}`;
}

/** Returns the URL that shows this record first, and expanded. */
export function recordHref(topic: string, record: Produced): string {
    return href(['topics', topic], { partition: record.partition, from: 'offset', at: record.offset, open: idOf(record) });
}

export function isTruncated({ key, value, headers }: LogRecord): boolean {
    return [key, value, ...headers.flatMap((header) => [header.key, header.value])].some((part) => part?.isTruncated);
}

/** True for the internal topics whose records the broker can convert to JSON. */
export function hasInternalFormat(topic: string): boolean {
    return topic === '__consumer_offsets' || topic === '__transaction_state';
}

/** The value of the API parameter `internalFormat`. */
export function internalFormat(topic: string): 'json' | null {
    return hasInternalFormat(topic) && !parameter('raw') ? 'json' : null;
}

/** One record, in full. */
@customElement('rl-record')
export class RecordView extends View {
    @property() topic = '';
    @property({ attribute: false }) record!: LogRecord;

    readonly #whole = new Poll<Records>(this, () => this.pathOfWhole(), { repeats: () => false });
    readonly #actions = new Actions(this);

    protected override render() {
        // If compaction has removed the record, the response holds the next record instead.
        const loaded = this.#whole.isOutdated ? undefined : this.#whole.value;
        const record = loaded?.items.find((one) => idOf(one) === idOf(this.record)) ?? this.record;

        return html`
            <div class="toolbar">
                <p class="quiet">
                    Partition ${record.partition} · offset ${record.offset} · ${timestamp(record.timestamp)} ·
                    <a href=${recordHref(this.topic, record)}>Link to this record</a>
                </p>
                <div class="actions">${this.buttons(record)}</div>
            </div>
            ${this.#actions.receipt()}
            ${this.#whole.problem ? notice('warn', this.#whole.problem.message) : nothing}
            <div class="payloads">
                <rl-payload name="Value" .bytes=${record.value}></rl-payload>
                <div class="stack">
                    <rl-payload name="Key" .bytes=${record.key}></rl-payload>
                    ${record.headerCount > 0 ? headersOf(record) : nothing}
                </div>
            </div>
        `;
    }

    /** Only bytes that were loaded completely can be sent. */
    private buttons(record: LogRecord) {
        if (hasInternalFormat(this.topic)) return nothing;
        const isWhole = !isTruncated(record) && record.headers.length === record.headerCount;
        return [
            isWhole ? this.#actions.button('Send again', () => resendDialog(this.topic, record)) : nothing,
            record.key?.isTruncated === false
                ? this.#actions.button('Send a tombstone', () => tombstoneDialog(this.topic, record))
                : nothing,
        ];
    }

    private pathOfWhole(): string | undefined {
        if (!isTruncated(this.record)) return undefined;
        const { partition, offset } = this.record;
        const query = { partition, offset, limit: 1, valueBytes: shownBytesMax, internalFormat: internalFormat(this.topic) };
        return `topics/${encodeURIComponent(this.topic)}/records${queryString(query)}`;
    }
}

function headersOf({ headers, headerCount }: LogRecord) {
    const cut = html`<span class="warn">the first ${count(headers.length)} of ${count(headerCount)}</span>`;
    return html`
        <section>
            <header><strong>Headers</strong>${headers.length < headerCount ? cut : nothing}</header>
            <dl class="headers">
                ${headers.map(({ key, value }) => html`<dt>${payloadPreview(key, Infinity)}</dt><dd>${payloadPreview(value, Infinity)}</dd>`)}
            </dl>
        </section>
    `;
}
