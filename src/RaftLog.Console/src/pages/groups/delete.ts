import { html } from 'lit';
import { customElement } from 'lit/decorators.js';
import { pathOf, remove } from '../../api/client';
import { options } from '../../parts/blocks';
import { confirmationField, ConfirmDialog, confirms } from '../../parts/confirm';
import { field, FormDialog } from '../../parts/dialog';

const restart = 'Consumers that join later start at their auto.offset.reset, so they skip records or read them again.';

export function deleteGroupDialog(group: string): ConfirmDialog {
    return new ConfirmDialog({
        heading: `Delete the group ${group}`,
        submitLabel: 'Delete the group',
        consequence: `This permanently deletes the group's committed offsets. ${restart} The group must have no members.`,
        typedName: group,
        apply: () => remove(pathOf('groups', group)),
        receipt: `Deleted the group ${group}.`,
    });
}

/** Deletes a group's offsets in a topic that the group no longer consumes. */
@customElement('rl-delete-offsets')
export class DeleteOffsetsDialog extends FormDialog {
    protected override readonly submitLabel = 'Delete the offsets';
    protected override readonly isDestructive = true;
    protected override readonly heading: string;

    constructor(
        private readonly group: string,
        private readonly topics: readonly string[],
    ) {
        super();
        this.heading = `Delete offsets of ${group}`;
    }

    private get topic(): string {
        return this.fieldValue('topic') || (this.topics[0] ?? '');
    }

    protected override get isReady(): boolean {
        return confirms(this.fieldValue('confirmation'), this.topic);
    }

    protected override fields() {
        return html`
            ${field('Topic', html`<select name="topic">${options(this.topics.map((topic) => [topic, topic]))}</select>`)}
            <p>This permanently deletes the group's offsets in this topic. ${restart}</p>
            ${confirmationField(this.topic)}
        `;
    }

    protected override async submit(): Promise<void> {
        const { topic } = this;
        await remove(pathOf('groups', this.group, 'offsets', topic));
        this.receipt = `Deleted the offsets in ${topic}.`;
    }
}
