import { html } from 'lit';
import { customElement } from 'lit/decorators.js';
import { post } from '../../api/client';
import { field, FormDialog } from '../../parts/dialog';
import { visit } from '../../shell/route';

@customElement('rl-create-topic')
export class CreateTopicDialog extends FormDialog {
    protected override readonly heading = 'Create a topic';
    protected override readonly submitLabel = 'Create';

    protected override fields() {
        return html`
            ${field('Name', html`<input name="name" required />`, 'Letters, digits, dots, hyphens and underscores.')}
            <div class="fields">
                ${field('Partitions', html`<input name="partitions" type="number" min="1" placeholder="Cluster default" />`)}
                ${field('Replication factor', html`<input name="replicas" type="number" min="1" placeholder="Cluster default" />`)}
            </div>
            ${field(
                'Configs',
                html`<textarea name="configs" class="mono" rows="3" placeholder="retention.ms=7d"></textarea>`,
                'One name=value pair per line.',
            )}
        `;
    }

    protected override async submit(): Promise<void> {
        const name = this.fieldValue('name').trim();
        const numberIn = (control: string) => Number(this.fieldValue(control)) || undefined;
        await post('topics', {
            name,
            partitions: numberIn('partitions'),
            replicationFactor: numberIn('replicas'),
            configs: Object.fromEntries(this.pairs('configs')),
        });
        // Do not redirect a user who has navigated away in the meantime.
        if (this.isConnected) visit(['topics', name]);
    }
}
