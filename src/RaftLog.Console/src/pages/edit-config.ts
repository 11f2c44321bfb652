import { html, nothing } from 'lit';
import { customElement } from 'lit/decorators.js';
import { post } from '../api/client';
import type { Config } from '../api/shapes';
import { notice } from '../parts/blocks';
import { ConfirmDialog } from '../parts/confirm';
import { field, FormDialog } from '../parts/dialog';
import { meaningOf, unitHint } from '../text/config';

const retentionConfigs = [
    'retention.ms',
    'retention.bytes',
    'cleanup.policy',
    'min.compaction.lag.ms',
    'delete.retention.ms',
    'remote.storage.enable',
    'remote.log.delete.on.disable',
    'share.retention.policy',
];
const retentionWarning = 'Existing records that the new value does not retain are deleted permanently.';

@customElement('rl-edit-config')
export class EditConfigDialog extends FormDialog {
    protected override readonly submitLabel = 'Save';

    /** @param path The API path of the topic's configs. */
    constructor(
        private readonly path: string,
        private readonly config: Config,
    ) {
        super();
    }

    protected override get heading(): string {
        return `Edit ${this.config.name}`;
    }

    private get value(): string {
        return this.fieldValue('value').trim();
    }

    protected override fields() {
        const { name, value, documentation } = this.config;
        const meaning = meaningOf(name, this.hasUpdated ? this.value : (value ?? ''));
        const hint = [unitHint(name), meaning && `This value means ${meaning}.`].filter(Boolean).join(' ');
        return html`
            <p class="quiet">${documentation}</p>
            ${field('Value', html`<input name="value" class="mono" value=${value ?? ''} />`, hint)}
            ${retentionConfigs.includes(name) ? notice('warn', retentionWarning) : nothing}
        `;
    }

    protected override async submit(): Promise<void> {
        const [{ name }, value] = [this.config, this.value];
        const { warnings } = await post<{ warnings?: string[] }>(this.path, { set: { [name]: value } });
        this.receipt = [`Set ${name} to ${value || 'an empty value'}.`, ...(warnings ?? [])].join(' ');
    }
}

export function resetConfigDialog(path: string, { name, value }: Config): ConfirmDialog {
    return new ConfirmDialog({
        heading: `Reset ${name}`,
        submitLabel: 'Reset',
        consequence: `The topic will use the cluster's default instead of ${value}. ${retentionConfigs.includes(name) ? retentionWarning : ''}`,
        apply: () => post(path, { delete: [name] }),
        receipt: `Reset ${name} to its default.`,
    });
}
