import { html, nothing } from 'lit';
import { customElement } from 'lit/decorators.js';
import { post } from '../../api/client';
import type { Acl, Acls } from '../../api/management';
import { choice, clipped, empty, notice, status } from '../../parts/blocks';
import { ConfirmDialog } from '../../parts/confirm';
import { ListPage } from '../../parts/list-page';
import type { Table } from '../../parts/table';
import { href, parameter } from '../../shell/route';
import { visible } from '../../text/decode';
import { capitalized, words } from '../../text/format';
import { effectOf, resourceOf, resourceTypes } from './acl-terms';
import { CreateAclsDialog } from './create-acls';

@customElement('rl-acls')
export class AclsPage extends ListPage<Acl, Acls> {
    protected override readonly noun = 'ACL';

    protected override filters() {
        return { principal: parameter('principal'), resourceType: parameter('resource') };
    }

    protected override filterControls() {
        const principal = parameter('principal');
        return [
            choice('Resource type', 'resource', [['', 'All'], ...resourceTypes]),
            principal
                ? html`<p class="quiet">ACLs that apply to ${visible(principal)}. <a href=${href(['acls'])}>Show all</a></p>`
                : nothing,
        ];
    }

    protected override createButton() {
        if (this.list.value?.authorizer === 'none') return nothing;
        return this.actions.createButton('Create ACLs', () => new CreateAclsDialog(parameter('principal')));
    }

    protected override notices() {
        const { authorizer, allowsEveryoneIfNoAcl } = this.list.value ?? {};
        const advice = html`To enforce ACLs, set <code>security.authorizer: acl</code> on every broker.`;
        if (authorizer === 'none') return notice('warn', html`<strong>ACLs are disabled.</strong> Every request is allowed. ${advice}`);
        if (authorizer === 'observe')
            return notice('warn', html`<strong>ACLs are not enforced.</strong> Denials are only logged. ${advice}`);
        return allowsEveryoneIfNoAcl
            ? notice('warn', "Every user can access a resource that has no ACL. A resource's first ACL ends that access.")
            : nothing;
    }

    protected override table(): Table<Acl> {
        return {
            label: 'ACLs',
            key: (acl) => JSON.stringify(acl),
            columns: [
                { title: 'Principal', cell: (acl) => clipped(acl.principal), classes: 'name' },
                { title: 'Permission', cell: ({ permission }) => status(permission === 'allow' ? 'good' : 'bad', words(permission)) },
                { title: 'Operation', cell: (acl) => capitalized(acl.operation) },
                { title: 'Resource', cell: (acl) => clipped(resourceOf(acl)), classes: 'fill' },
                { title: 'Host', cell: (acl) => clipped(acl.host === '*' ? 'Any' : acl.host), classes: 'name quiet' },
                {
                    title: 'Actions',
                    cell: (acl) => this.actions.rowButton('Delete', `the ACL that ${effectOf(acl)}`, () => deleteDialog(acl)),
                    classes: 'number',
                },
            ],
            empty: empty(parameter('principal') || parameter('resource') ? 'No ACL matches' : 'No ACLs yet', 'Super users need no ACLs.'),
        };
    }
}

function deleteDialog(acl: Acl): ConfirmDialog {
    return new ConfirmDialog({
        heading: 'Delete an ACL',
        submitLabel: 'Delete the ACL',
        consequence: `This ACL ${effectOf(acl)}. The deletion applies immediately, also to open connections.`,
        apply: () => post('acls/delete', { acls: [acl] }),
        receipt: `Deleted the ACL that ${effectOf(acl)}.`,
    });
}
