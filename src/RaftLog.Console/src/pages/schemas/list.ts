import { html } from 'lit';
import { customElement } from 'lit/decorators.js';
import { Actions } from '../../parts/actions';
import { filterBox, link, noneVisible, tag } from '../../parts/blocks';
import { Listing } from '../../parts/listing';
import { heading, Page } from '../../parts/page';
import { dataWarnings } from '../../parts/response';
import type { Table } from '../../parts/table';
import { RegisterSchemaDialog } from './register';
import type { Subject } from './subject';

const subjects: Table<Subject> = {
    label: 'Subjects',
    key: ({ name }) => name,
    sort: 'name',
    columns: [
        { title: 'Subject', cell: ({ name }) => link(name, ['schemas', name]), sort: 'name', classes: 'fill' },
        { title: 'Format', cell: ({ schemaType }) => tag(schemaType) },
        { title: 'Compatibility', cell: ({ compatibility }) => compatibility, classes: 'minor quiet' },
        { title: 'Latest version', cell: ({ versions }) => versions.at(-1)?.version, classes: 'number' },
        { title: 'Schema id', cell: ({ versions }) => versions.at(-1)?.id, classes: 'number minor' },
    ],
    empty: noneVisible(
        'subjects',
        'A subject appears here when a client registers a schema. Clients reach the registry only if the brokers set schemaRegistry.port.',
        'raftlog schema register orders-value order.avsc',
    ),
};

@customElement('rl-subjects')
export class SubjectsPage extends Page {
    readonly #subjects = new Listing<Subject>(
        this,
        () => 'subjects',
        () => ({}),
        { intervalMs: () => 10_000 },
    );
    readonly #actions = new Actions(this, this.#subjects);

    protected override render() {
        return [
            heading('Schemas', { actions: this.#actions.createButton('Register a schema', () => new RegisterSchemaDialog()) }),
            this.#actions.receipt(),
            html`<div class="toolbar">${filterBox('Search subjects')}</div>`,
            dataWarnings(this.#subjects),
            this.#subjects.show('subject', subjects),
        ];
    }
}
