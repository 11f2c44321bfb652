import { html, nothing } from 'lit';
import { customElement } from 'lit/decorators.js';
import { pathOf, post, Problem, remove } from '../../api/client';
import type { User } from '../../api/management';
import { rowActions } from '../../parts/actions';
import { clipped, empty, link } from '../../parts/blocks';
import { ConfirmDialog } from '../../parts/confirm';
import { field, FormDialog } from '../../parts/dialog';
import { ListPage } from '../../parts/list-page';
import type { Table } from '../../parts/table';
import { count } from '../../text/format';

const openConnections = 'Open connections stay authenticated until they close or reauthenticate.';

@customElement('rl-users')
export class UsersPage extends ListPage<User> {
    protected override readonly noun = 'user';

    protected override createButton() {
        return this.actions.createButton('Create a user', () => new PasswordDialog());
    }

    protected override table(): Table<User> {
        const buttons = ({ name }: User) =>
            rowActions(
                this.actions.rowButton('Change password', `of ${name}`, () => new PasswordDialog(name)),
                this.actions.rowButton('Delete', name, () => deleteDialog(name)),
            );
        return {
            label: 'Users',
            key: (user) => user.name,
            columns: [
                { title: 'User', cell: (user) => clipped(user.name), classes: 'fill' },
                { title: 'Mechanisms', cell: (user) => user.credentials.map((one) => one.mechanism).join(', '), classes: 'minor quiet' },
                {
                    title: 'Iterations',
                    cell: (user) => [...new Set(user.credentials.map((one) => count(one.iterations)))].join(' and '),
                    classes: 'number minor quiet',
                },
                { title: 'Access', cell: (user) => link('Show ACLs', ['acls'], { principal: `User:${user.name}` }), classes: 'minor' },
                { title: 'Actions', cell: buttons, classes: 'number' },
            ],
            empty: empty(
                'No users yet',
                'This page lists SCRAM users. The bootstrap administrator and clients with a certificate or an OIDC token need no entry.',
            ),
        };
    }
}

/** Creates a user, or changes the password of an existing user. */
@customElement('rl-password')
export class PasswordDialog extends FormDialog {
    protected override readonly heading: string;
    protected override readonly submitLabel: string;

    constructor(private readonly user?: string) {
        super();
        this.heading = user ? `Change the password of ${user}` : 'Create a user';
        this.submitLabel = user ? 'Change' : 'Create';
    }

    protected override fields() {
        const secret = (name: string) => html`<input name=${name} type="password" autocomplete="new-password" required />`;
        return html`
            ${this.user ? nothing : field('Name', html`<input name="name" autocapitalize="off" required />`)}
            <div class="fields">${field('Password', secret('password'))} ${field('Repeat the password', secret('repeated'))}</div>
            <p class="quiet">${this.user ? openConnections : 'The password is valid for SCRAM-SHA-256, SCRAM-SHA-512, PLAIN and this console.'}</p>
        `;
    }

    protected override async submit(): Promise<void> {
        const [name, password] = [this.user ?? this.fieldValue('name').trim(), this.fieldValue('password')];
        if (password !== this.fieldValue('repeated')) throw new Problem(400, 'The two passwords differ. Type them again.');
        await (this.user ? post(pathOf('users', name, 'password'), { password }) : post('users', { name, password }));
        this.receipt = this.user ? `Changed the password of ${name}.` : `Created the user ${name}.`;
    }
}

function deleteDialog(name: string): ConfirmDialog {
    return new ConfirmDialog({
        heading: `Delete the user ${name}`,
        submitLabel: 'Delete the user',
        consequence: `The password stops working. ${openConnections} The user's ACLs and quotas remain, and apply to any new user with this name.`,
        typedName: name,
        apply: () => remove(pathOf('users', name)),
        receipt: `Deleted the user ${name}.`,
    });
}
