import { html, nothing } from 'lit';
import { customElement, state } from 'lit/decorators.js';
import { post, Problem } from '../../api/client';
import type { OffsetReset } from '../../api/shapes';
import { notice, options, type Options } from '../../parts/blocks';
import { field, FormDialog } from '../../parts/dialog';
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

/** The delay before retrying a preview that is temporarily blocked, for example by consumers that are still stopping. */
const retryMs = 2000;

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
export class ResetOffsetsDialog extends FormDialog {
    /** The confirmation message, set after a successful reset. */
    receipt = '';

    protected override readonly submitLabel = 'Reset';

    @state() private to = 'start';
    @state() private preview?: OffsetReset;
    #previews = 0;

    constructor(
        private readonly group: string,
        private readonly topics: readonly string[],
    ) {
        super();
    }

    protected override get heading(): string {
        return `Reset the offsets of ${this.group}`;
    }

    protected override get isReady(): boolean {
        return this.preview?.obstacle === null;
    }

    protected override firstUpdated(): void {
        super.firstUpdated();
        this.addEventListener('input', () => this.restartPreview());
        void this.restartPreview();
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
            <p role="status">${reset ? effectOf(reset) : nothing}</p>
            ${reset ? html`<div class="card preview">${table(changes, reset.partitions)}</div>` : nothing}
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
        this.receipt = `The offsets were reset. ${effectOf(preview)}`;
    }

    private valueField() {
        if (this.to === 'time') return field('Time', html`<input name="value" type="datetime-local" step="1" />`);
        if (this.to === 'offset') return field('Offset', html`<input name="value" inputmode="numeric" />`);
        return this.to === 'shift' ? field('Records', html`<input name="value" placeholder="-100" />`) : html`<span></span>`;
    }

    private async restartPreview(): Promise<void> {
        const generation = ++this.#previews;
        this.to = this.fieldValue('to');
        this.preview = undefined;
        this.failure = '';
        await this.updateComplete;
        await this.loadPreview(generation);
    }

    /** If several previews are in flight, only the latest is shown. */
    private async loadPreview(generation: number): Promise<void> {
        const isLatest = () => generation === this.#previews && this.isConnected;
        const again = () => setTimeout(() => isLatest() && this.loadPreview(generation), retryMs);
        try {
            const request = this.request();
            const reset = request && (await this.send({ ...request, dryRun: true }));
            if (!reset || !isLatest()) return;
            [this.preview, this.failure] = [reset, ''];
            if (reset.obstacle) again();
        } catch (error) {
            if (!(error instanceof Problem)) throw error;
            if (!isLatest()) return;
            this.failure = error.message;
            if (error.isRetriable) again();
        }
    }

    /** Returns undefined while the form is incomplete. */
    private request(): object | undefined {
        const typed = this.fieldValue('value').replace(/[\s,]/g, '');
        const needsValue = this.to !== 'start' && this.to !== 'end';
        if (needsValue && /^[-+]?$/.test(typed)) return undefined;
        const partitions = this.fieldValue('partitions')
            .split(/[\s,]+/)
            .filter(Boolean);
        const wrong = partitions.find((partition) => !/^\d+$/.test(partition));
        if (wrong)
            throw new Problem(400, `'${wrong}' is not a partition number. Enter a list such as 0, 2, or leave the field empty for all.`);
        return {
            topic: this.fieldValue('topic'),
            partitions: partitions.length > 0 ? partitions.map(Number) : undefined,
            to: this.to,
            value: !needsValue ? undefined : this.to === 'time' ? Date.parse(typed) : typed,
        };
    }

    private send(request: object): Promise<OffsetReset> {
        return post(`groups/${encodeURIComponent(this.group)}/offsets`, request);
    }
}

function change(before: string, after: string) {
    return html`<span class="quiet">${before} →</span> ${after}`;
}

function effectOf({ partitions }: OffsetReset): string {
    const [skipped, repeated] = [sum(partitions, (one) => one.skipped), sum(partitions, (one) => one.repeated)];
    // Without a committed offset, auto.offset.reset decides whether the group would have read these records.
    const passed = sum(partitions, (one) => (one.before === null ? Number(BigInt(one.after) - BigInt(one.startOffset)) : 0));
    const effects = [
        skipped && `${plural(skipped, 'record')} will be skipped`,
        repeated && `${plural(repeated, 'record')} will be read again`,
        passed && `${plural(passed, 'record')} will not be read in partitions without a committed offset`,
    ];
    return `${effects.filter(Boolean).join(', and ') || 'No records will be skipped or read again'}.`;
}
