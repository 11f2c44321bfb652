import { html, nothing } from 'lit';
import { customElement } from 'lit/decorators.js';
import { repeat } from 'lit/directives/repeat.js';
import { post, Problem } from '../../api/client';
import type { EntityType, Quotas } from '../../api/management';
import { options, type Options } from '../../parts/blocks';
import { field, FormDialog } from '../../parts/dialog';
import { capitalized } from '../../text/format';
import { entityName, entityNouns, quotaKinds, type QuotaKind } from './quota-terms';

/** Each value lists the entity's types. */
const entityShapes: Options = [
    ['user', 'A user'],
    ['client-id', 'A client id'],
    ['user client-id', 'A client id of a user'],
    ['ip', 'An IP address'],
];

/** Sets the quotas of a new entity, or edits those of a listed entity. */
@customElement('rl-edit-quotas')
export class QuotasDialog extends FormDialog {
    protected override readonly submitLabel = 'Save';
    protected override readonly heading: string;

    constructor(private readonly existing?: Quotas) {
        super();
        this.heading = existing ? `Edit the quotas of ${entityName(existing.entity)}` : 'Set quotas';
    }

    private get entity(): Quotas['entity'] {
        const types = (this.fieldValue('shape') || 'user').split(' ') as EntityType[];
        return this.existing?.entity ?? types.map((type) => ({ type, name: this.fieldValue(type).trim() || null }));
    }

    private get kinds(): QuotaKind[] {
        const isAddress = this.entity.some(({ type }) => type === 'ip');
        return quotaKinds.filter(({ isForAddress = false }) => isForAddress === isAddress);
    }

    protected override fields() {
        const limits = repeat(
            this.kinds,
            ({ key }) => key,
            (kind) => this.limitField(kind),
        );
        return html`
            ${this.existing ? nothing : this.entityFields()}
            <div class="fields pairs">${limits}</div>
            <p class="quiet">Each broker enforces the limits separately. Only partition changes are counted for the whole cluster.</p>
        `;
    }

    protected override async submit(): Promise<void> {
        const { entity, kinds } = this;
        const set = kinds.flatMap(({ key }) => (this.fieldValue(key) ? [[key, Number(this.fieldValue(key))] as const] : []));
        const cleared = kinds.map(({ key }) => key).filter((key) => this.existing?.values[key] !== undefined && !this.fieldValue(key));
        if (set.length + cleared.length === 0) throw new Problem(400, 'Enter at least one limit.');
        await post('quotas', { entity, set: Object.fromEntries(set), delete: cleared });
        this.receipt = `Saved the quotas of ${entityName(entity)}.`;
    }

    private entityFields() {
        const types = this.entity.map(({ type }) => type);
        const nameField = (type: EntityType) =>
            field(
                capitalized(entityNouns[type]),
                html`<input name=${type} placeholder="Default" />`,
                `If empty, applies to each ${entityNouns[type]}.`,
            );
        return html`
            ${field('Applies to', html`<select name="shape">${options(entityShapes)}</select>`)}
            <div class="fields">${repeat(types, String, nameField)}</div>
        `;
    }

    private limitField({ key, title, unit, format }: QuotaKind) {
        const initial = this.existing?.values[key];
        const current = this.hasUpdated ? Number(this.fieldValue(key)) : initial;
        return field(
            title,
            html`<input name=${key} type="number" min="0" step="any" placeholder="Not set" value=${initial ?? ''} />`,
            current ? `${unit}: ${format(current)}` : unit,
        );
    }
}
