import { html, nothing } from 'lit';
import { customElement } from 'lit/decorators.js';
import { post, type Problem } from '../../api/client';
import type { Group, OffsetReset } from '../../api/shapes';
import { notice, options, type Options } from '../../parts/blocks';
import { whole } from '../../parts/completeness';
import { field } from '../../parts/dialog';
import { change, PreviewDialog } from '../../parts/preview';
import { table, type Table } from '../../parts/table';
import { visible } from '../../text/decode';
import { count, plural, sum, unknown } from '../../text/format';

const targets: Options = [
    ['start', 'Earliest'],
    ['end', 'Latest'],
    ['time', 'Timestamp'],
    ['offset', 'Offset'],
    ['shift', 'Shift by'],
];

const changes: Table<OffsetReset['partitions'][number]> = {
    label: 'Preview',
    key: (one) => one.partition,
    columns: [
        { title: 'Partition', cell: (one) => one.partition },
        { title: 'Offset', cell: (one) => change(one.before ?? unknown, one.after), classes: 'number' },
        { title: 'Lag', cell: (one) => change(count(one.lagBefore), count(one.lagAfter)), classes: 'number' },
    ],
};

/** Resets a group's offsets in one topic. The user must first see the result of a dry run. */
@customElement('rl-reset-offsets')
export class ResetOffsetsDialog extends PreviewDialog<OffsetReset> {
    protected override readonly submitLabel = 'Reset';

    constructor(
        private readonly group: Group,
        private readonly topics: readonly string[],
    ) {
        super();
    }

    protected override get heading(): string {
        return `Reset the offsets of ${this.group.id}`;
    }

    protected override get isReady(): boolean {
        return this.preview?.obstacle === null;
    }

    private get to(): string {
        return this.fieldValue('to');
    }

    protected override isBlocked({ obstacle }: OffsetReset): boolean {
        return obstacle !== null;
    }

    protected override fields() {
        const reset = this.preview;
        return html`
            <div class="fields">
                ${field('Topic', html`<select name="topic">${options(this.topics.map((topic) => [topic, topic]))}</select>`)}
                ${field('Partitions', html`<input name="partitions" placeholder="All, or a list: 0, 2" />`)}
            </div>
            <div class="fields">
                ${field('To', html`<select name="to">${options(targets)}</select>`)}
                ${this.valueField()}
            </div>
            <p role="status">${reset ? effectOf(reset, this.group) : nothing}</p>
            ${reset ? html`<div class="card preview">${table(changes, reset.partitions, whole)}</div>` : nothing}
            ${reset?.warning ? notice('warn', visible(reset.warning)) : nothing}
            ${reset?.obstacle ? notice('warn', visible(reset.obstacle)) : nothing}
        `;
    }

    /** Sends the previewed offsets: the end offset may advance while the user reads, and a retried shift would apply twice. */
    protected override async submit(): Promise<void> {
        const { preview } = this;
        if (!preview) return;
        const plan = preview.partitions.map(({ partition, before, after }) => ({ partition, before, after }));
        await this.send({ topic: this.fieldValue('topic'), to: 'plan', plan }).catch(async (problem: Problem) => {
            if (problem.status === 409) await this.restartPreview();
            throw problem;
        });
        this.receipt = `The offsets were reset. ${effectOf(preview, this.group)}`;
    }

    private valueField() {
        if (this.to === 'time') return field('Time', html`<input name="value" type="datetime-local" step="1" />`);
        if (this.to === 'offset') return field('Offset', html`<input name="value" inputmode="numeric" />`);
        return this.to === 'shift' ? field('Records', html`<input name="value" placeholder="-100" />`) : html`<span></span>`;
    }

    protected override request(): object | undefined {
        const typed = this.fieldValue('value').replace(/[\s,]/g, '');
        const needsValue = this.to !== 'start' && this.to !== 'end';
        if (needsValue && /^[-+]?$/.test(typed)) return undefined;
        return {
            topic: this.fieldValue('topic'),
            partitions: this.selectedPartitions(),
            to: this.to,
            value: !needsValue ? undefined : this.to === 'time' ? Date.parse(typed) : typed,
        };
    }

    protected override send(request: object): Promise<OffsetReset> {
        return post(`groups/${encodeURIComponent(this.group.id)}/offsets`, request);
    }
}

function effectOf({ partitions }: OffsetReset, { type }: Group): string {
    const [skipped, repeated] = [sum(partitions, (one) => one.skipped), sum(partitions, (one) => one.repeated)];
    // Without an offset, auto.offset.reset or share.auto.offset.reset decides whether the group would have read these records.
    const passed = sum(partitions, (one) => (one.before === null ? Number(BigInt(one.after) - BigInt(one.startOffset)) : 0));
    const bound = partitions.some((one) => one.isUpperBound) ? 'at most ' : '';
    const effects = [
        skipped && `${bound}${plural(skipped, 'record')} will be skipped`,
        repeated && `${bound}${plural(repeated, 'record')} will be read again`,
        passed && `${plural(passed, 'record')} will not be read in partitions without a ${type === 'share' ? 'start' : 'committed'} offset`,
    ];
    const text = effects.filter(Boolean).join(', and ') || 'No records will be skipped or read again';
    return `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
}
