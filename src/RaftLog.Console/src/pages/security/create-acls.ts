import { html, nothing } from 'lit';
import { customElement } from 'lit/decorators.js';
import { keyed } from 'lit/directives/keyed.js';
import { post, Problem } from '../../api/client';
import { options, type Options } from '../../parts/blocks';
import { field, FormDialog } from '../../parts/dialog';
import { capitalized, plural } from '../../text/format';
import { operationsByResource, resourceTypes } from './acl-terms';

const permissions: Options = [
    ['allow', 'Allow'],
    ['deny', 'Deny'],
];

const patterns: Options = [
    ['literal', 'Literal'],
    ['prefixed', 'Prefixed'],
];

/** Creates one ACL for each selected operation. */
@customElement('rl-create-acls')
export class CreateAclsDialog extends FormDialog {
    protected override readonly heading = 'Create ACLs';
    protected override readonly submitLabel = 'Create';

    constructor(private readonly principal: string) {
        super();
    }

    protected override fields() {
        const type = this.fieldValue('resourceType') || 'topic';
        const boxes = operationsByResource[type]?.map(
            (operation) => html`<label><input type="checkbox" name="operation" value=${operation} />${capitalized(operation)}</label>`,
        );
        const nameFields = [
            field('Pattern', html`<select name="patternType">${options(patterns)}</select>`),
            field('Name', html`<input name="resourceName" required />`, 'A literal * matches all.'),
        ];
        return html`
            <div class="fields">
                ${field('Principal', html`<input name="principal" value=${this.principal} placeholder="User:anna" required />`, 'User:* matches all.')}
                ${field('Host', html`<input name="host" placeholder="Any IP address" />`)}
                ${field('Permission', html`<select name="permission">${options(permissions)}</select>`, 'Deny overrides Allow.')}
            </div>
            <div class="fields">
                ${field('Resource type', html`<select name="resourceType">${options(resourceTypes)}</select>`)}
                ${type === 'cluster' ? nothing : nameFields}
            </div>
            <fieldset class="choices">
                <legend>Operations</legend>
                ${keyed(type, boxes)}
            </fieldset>
            <p class="quiet">
                A producer needs Write on the topic. A consumer needs Read on the topic and on its group. This console needs Describe on the
                cluster.
            </p>
        `;
    }

    protected override async submit(): Promise<void> {
        const checked = [...this.querySelectorAll<HTMLInputElement>('[name=operation]:checked')];
        if (checked.length === 0) throw new Problem(400, 'Select at least one operation.');
        const [principal, resourceType] = [this.fieldValue('principal').trim(), this.fieldValue('resourceType')];
        const shared = {
            principal: principal.includes(':') ? principal : `User:${principal}`,
            host: this.fieldValue('host').trim() || '*',
            permission: this.fieldValue('permission'),
            resourceType,
            patternType: this.fieldValue('patternType') || 'literal',
            resourceName: resourceType === 'cluster' ? 'kafka-cluster' : this.fieldValue('resourceName').trim(),
        };
        await post('acls', { acls: checked.map((box) => ({ ...shared, operation: box.value })) });
        this.receipt = `Created ${plural(checked.length, 'ACL')} for ${shared.principal}.`;
    }
}
