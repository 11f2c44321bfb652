import { html } from 'lit';
import { customElement } from 'lit/decorators.js';
import { post } from '../../api/client';
import type { Produced } from '../../api/shapes';
import { field, FormDialog } from '../../parts/dialog';

@customElement('rl-produce')
export class ProduceDialog extends FormDialog {
    /** The record's partition and offset, set after a successful produce. */
    produced?: Produced;

    protected override readonly submitLabel = 'Produce';

    constructor(
        private readonly topic: string,
        private readonly partitions: number,
    ) {
        super();
    }

    protected override get heading(): string {
        return `Produce a record to ${this.topic}`;
    }

    protected override get isReady(): boolean {
        return !this.isChecked('tombstone') || this.fieldValue('key') !== '';
    }

    protected override fields() {
        const isTombstone = this.isChecked('tombstone');
        return html`
            ${field(
                'Value',
                html`<textarea name="value" class="mono" rows="6" ?disabled=${isTombstone}></textarea>`,
                'Consumers read this record like any other. This cannot be undone.',
            )}
            <label class="beside"><input type="checkbox" name="tombstone" />Send a tombstone: a key without a value</label>
            <div class="fields">
                ${field('Key', html`<input name="key" placeholder="None" />`)}
                ${field(
                    'Partition',
                    html`<input name="partition" type="number" min="0" max=${this.partitions - 1} placeholder="Key hash, or random" />`,
                    'The hash is that of Java clients. librdkafka has another default.',
                )}
            </div>
            <label class="beside"><input type="checkbox" name="useTopicSubjects" checked />Encode JSON with the topic's schemas, if it has any</label>
            <div class="fields">
                ${field('Another subject for the value', html`<input name="valueSubject" placeholder="None" />`)}
                ${field('Another subject for the key', html`<input name="keySubject" placeholder="None" />`)}
            </div>
            ${field(
                'Headers',
                html`<textarea name="headers" class="mono" rows="2" placeholder="name=value"></textarea>`,
                'One name=value pair per line.',
            )}
        `;
    }

    protected override async submit(): Promise<void> {
        const [key, partition] = [this.fieldValue('key'), this.fieldValue('partition')];
        this.produced = await post(`topics/${encodeURIComponent(this.topic)}/records`, {
            partition: partition ? Number(partition) : undefined,
            key: key ? { text: key } : undefined,
            value: this.isChecked('tombstone') ? null : { text: this.fieldValue('value') },
            useTopicSubjects: this.isChecked('useTopicSubjects'),
            keySubject: this.fieldValue('keySubject') || undefined,
            valueSubject: this.fieldValue('valueSubject') || undefined,
            headers: this.pairs('headers').map(([name, text]) => ({ key: name, value: { text } })),
        });
    }
}
