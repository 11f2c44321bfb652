import { html, nothing } from 'lit';
import { customElement } from 'lit/decorators.js';
import { pathOf, post, type Problem } from '../../api/client';
import type { Redrive } from '../../api/shapes';
import { notice, options } from '../../parts/blocks';
import { field } from '../../parts/dialog';
import { PreviewDialog } from '../../parts/preview';
import { visible } from '../../text/decode';
import { count, plural } from '../../text/format';

/** The admin API's limit for one request. */
const countMax = 1000;

/** Sends a queue's dead letters back, or discards them. The user must first see the result of a dry run. */
@customElement('rl-redrive')
export class RedriveDialog extends PreviewDialog<Redrive> {
    constructor(private readonly queue: string) {
        super();
    }

    protected override get heading(): string {
        return `Redrive the dead letters of ${this.queue}`;
    }

    protected override get submitLabel(): string {
        return this.discards ? 'Discard' : 'Send back';
    }

    protected override get isReady(): boolean {
        return (this.preview?.letters ?? 0) > 0;
    }

    private get discards(): boolean {
        return this.fieldValue('action') === 'discard';
    }

    protected override fields() {
        const { preview } = this;
        const actions = options([
            ['send', 'Send back'],
            ['discard', 'Discard'],
        ]);
        return html`
            <div class="fields">
                ${field('Action', html`<select name="action">${actions}</select>`)}
                ${field('At most', html`<input name="count" type="number" min="1" max=${countMax} placeholder=${count(countMax)} />`)}
            </div>
            ${field('Reason contains', html`<input name="reason" placeholder="Any reason" />`, 'The oldest letters come first.')}
            <p role="status">${preview ? this.effectOf(preview) : nothing}</p>
            ${preview ? findingsOf(preview).map((finding) => notice('warn', visible(finding))) : nothing}
        `;
    }

    protected override request(): object {
        return { count: Number(this.fieldValue('count') || countMax), reason: this.fieldValue('reason').trim(), discard: this.discards };
    }

    protected override send(request: object): Promise<Redrive> {
        return post(pathOf('groups', this.queue, 'redrive'), request);
    }

    /** Sends the previewed count, so that letters which have arrived since are not included. */
    protected override async submit(): Promise<void> {
        const done = await this.send({ ...this.request(), count: this.preview?.letters }).catch(async (problem: Problem) => {
            await this.restartPreview();
            throw problem;
        });
        this.receipt = [`${this.discards ? 'Discarded' : 'Sent back'} ${plural(done.letters, 'dead letter')}.`, ...findingsOf(done)].join(
            ' ',
        );
    }

    private effectOf({ letters }: Redrive): string {
        if (letters === 0) return `No dead letter can be ${this.discards ? 'discarded' : 'sent back'}.`;
        return this.discards
            ? `${plural(letters, 'dead letter')} will be marked as finished, and never be sent back.`
            : `${plural(letters, 'dead letter')} will be sent back as new records, which every group of their topics receives.`;
    }
}

function findingsOf({ leftOut, warnings }: Redrive): string[] {
    return [
        ...leftOut.map(({ letters, first, reason }) => `Left out: ${plural(letters, 'letter')}, starting at ${first}. ${reason}`),
        ...warnings,
    ];
}
