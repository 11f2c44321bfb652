import { html } from 'lit';
import { customElement } from 'lit/decorators.js';
import { pathOf, post } from '../../api/client';
import type { TopicSummary } from '../../api/shapes';
import { notice } from '../../parts/blocks';
import { field, FormDialog } from '../../parts/dialog';
import { plural } from '../../text/format';

@customElement('rl-add-partitions')
export class AddPartitionsDialog extends FormDialog {
    protected override readonly submitLabel = 'Add';

    constructor(private readonly topic: TopicSummary) {
        super();
    }

    protected override get heading(): string {
        return `Add partitions to ${this.topic.name}`;
    }

    protected override fields() {
        const { partitions } = this.topic;
        return [
            field(
                'New total',
                html`<input name="count" type="number" min=${partitions + 1} required />`,
                `The topic has ${plural(partitions, 'partition')}.`,
            ),
            notice(
                'warn',
                "Partitions cannot be removed. Producers will map keys to different partitions, so consumers may read a key's new records before its old records.",
            ),
        ];
    }

    protected override async submit(): Promise<void> {
        const count = Number(this.fieldValue('count'));
        await post(pathOf('topics', this.topic.name, 'partitions'), { count });
        this.receipt = `The topic now has ${plural(count, 'partition')}.`;
    }
}
