import { html } from 'lit';
import { customElement } from 'lit/decorators.js';
import { pathOf, remove } from '../../api/client';
import type { Group, Position } from '../../api/shapes';
import { options } from '../../parts/blocks';
import { confirmationField, ConfirmDialog, confirms } from '../../parts/confirm';
import { field, FormDialog } from '../../parts/dialog';
import { plural, sum } from '../../text/format';

const consumerRestart = 'Consumers that join later start at their auto.offset.reset, so they skip records or read them again.';
const workerRestart = "Workers that join later start at the group's share.auto.offset.reset, so they skip records or receive them again.";

export function deleteGroupDialog({ id, type, positions }: Group): ConfirmDialog {
    const effect =
        type === 'share'
            ? `This permanently deletes the group's start offsets and delivery state, and abandons ${unfinishedIn(positions)}. ${workerRestart}`
            : `This permanently deletes the group's committed offsets. ${consumerRestart}`;
    return new ConfirmDialog({
        heading: `Delete the group ${id}`,
        submitLabel: 'Delete the group',
        consequence: `${effect} The group must have no members.`,
        typedName: id,
        apply: () => remove(pathOf('groups', id)),
        receipt: `Deleted the group ${id}.`,
    });
}

/** A share group has no unfinished records in a partition until it has started there. Without a leader, that is unknown. */
function unfinishedIn(positions: readonly Position[]): string {
    const counted = positions.filter(({ committedOffset, endOffset }) => committedOffset !== null || endOffset === null);
    const known = sum(counted, ({ lag }) => lag);
    if (counted.every(({ lag }) => lag !== null)) return known ? plural(known, 'unfinished record') : 'no unfinished records';
    return known ? `at least ${plural(known, 'unfinished record')}` : 'an unknown number of unfinished records';
}

/** Deletes a group's offsets in a topic that the group no longer consumes. */
@customElement('rl-delete-offsets')
export class DeleteOffsetsDialog extends FormDialog {
    protected override readonly submitLabel = 'Delete the offsets';
    protected override readonly isDestructive = true;
    protected override readonly heading: string;

    constructor(
        private readonly group: Group,
        private readonly topics: readonly string[],
    ) {
        super();
        this.heading = `Delete offsets of ${group.id}`;
    }

    private get topic(): string {
        return this.fieldValue('topic') || (this.topics[0] ?? '');
    }

    protected override get isReady(): boolean {
        return confirms(this.fieldValue('confirmation'), this.topic);
    }

    private get consequence(): string {
        if (this.group.type !== 'share') return `This permanently deletes the group's offsets in this topic. ${consumerRestart}`;
        const unfinished = unfinishedIn(this.group.positions.filter(({ topic }) => topic === this.topic));
        return `This permanently deletes the group's start offsets and delivery state in this topic, and abandons ${unfinished}. ${workerRestart}`;
    }

    protected override fields() {
        return html`
            ${field('Topic', html`<select name="topic">${options(this.topics.map((topic) => [topic, topic]))}</select>`)}
            <p>${this.consequence}</p>
            ${confirmationField(this.topic)}
        `;
    }

    protected override async submit(): Promise<void> {
        const { topic } = this;
        await remove(pathOf('groups', this.group.id, 'offsets', topic));
        this.receipt = `Deleted the offsets in ${topic}.`;
    }
}
