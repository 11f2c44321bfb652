import { html } from 'lit';
import { customElement } from 'lit/decorators.js';
import { pathOf, post } from '../../api/client';
import { Poll } from '../../api/poll';
import type { Broker, Items, Paged, Partition, Topic, TopicSummary } from '../../api/shapes';
import { field, FormDialog } from '../../parts/dialog';
import { queryString } from '../../shell/route';
import { visible } from '../../text/decode';
import { bytes } from '../../text/format';

const once = { repeats: () => false };

export function reassignmentPath(topic: string, partition: number): string {
    return pathOf('topics', topic, 'partitions', partition, 'reassignment');
}

@customElement('rl-reassign')
export class ReassignDialog extends FormDialog {
    protected override readonly heading = 'Reassign a partition';
    protected override readonly submitLabel = 'Reassign';

    readonly #brokers = new Poll<Items<Broker>>(this, () => 'brokers', once);
    readonly #suggestions = new Poll<Paged<TopicSummary>>(this, () => `topics${queryString({ search: this.topicName, limit: 20 })}`, once);
    readonly #topic = new Poll<Topic>(this, () => (this.isKnownTopic ? pathOf('topics', this.topicName) : undefined), once);

    constructor(private readonly initial?: Partition) {
        super();
    }

    private get topicName(): string {
        return this.hasUpdated ? this.fieldValue('topic').trim() : (this.initial?.topic ?? '');
    }

    private get isKnownTopic(): boolean {
        return (
            this.topicName === this.initial?.topic || this.#suggestions.value?.items.some(({ name }) => name === this.topicName) === true
        );
    }

    protected override fields() {
        const brokers = this.#brokers.value?.items.map(brokerLabel).join(', ');
        return html`
            <div class="fields">
                ${field('Topic', html`<input name="topic" list="topic-names" value=${this.initial?.topic ?? ''} required />`)}
                ${field('Partition', html`<input name="partition" type="number" min="0" value=${this.initial?.partition ?? 0} required />`)}
            </div>
            <datalist id="topic-names">${this.#suggestions.value?.items.map(({ name }) => html`<option value=${name}></option>`)}</datalist>
            <p role="status">${this.currentReplicas()}</p>
            ${field(
                'New replicas',
                html`<input name="replicas" ?autofocus=${this.initial !== undefined} required />`,
                `Broker ids, with the preferred leader first.${brokers ? ` The brokers are ${brokers}.` : ''}`,
            )}
            <label class="beside"><input type="checkbox" name="resize" />Allow a replication factor change</label>
        `;
    }

    protected override async submit(): Promise<void> {
        const [topic, partition] = [this.topicName, Number(this.fieldValue('partition'))];
        const replicas = this.integers('replicas', 'a broker id. Enter a list such as 1, 2, 3');
        const allowReplicationFactorChange = this.querySelector('[name=resize]:checked') !== null;
        await post(reassignmentPath(topic, partition), { replicas, allowReplicationFactorChange });
        this.receipt = `Started the reassignment of ${topic}-${partition} to ${replicas.join(', ')}.`;
    }

    private currentReplicas(): string {
        const partition = this.#topic.value?.partitions[Number(this.fieldValue('partition'))];
        if (partition?.topic !== this.topicName) return '';
        const brokers = partition.replicas.filter(({ role }) => role !== 'witness').map(({ broker }) => broker);
        return `Currently on ${brokers.length === 1 ? 'broker' : 'brokers'} ${brokers.join(', ')}. Size per replica: ${bytes(partition.bytes)}.`;
    }
}

function brokerLabel({ id, rack, state }: Broker): string {
    const notes = [rack && `rack ${visible(rack)}`, state !== 'up' && state].filter(Boolean);
    return notes.length > 0 ? `${id} (${notes.join(', ')})` : String(id);
}
