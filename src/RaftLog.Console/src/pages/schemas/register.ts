import { html, nothing } from 'lit';
import { customElement } from 'lit/decorators.js';
import { pathOf, post } from '../../api/client';
import { notice, options } from '../../parts/blocks';
import { field } from '../../parts/dialog';
import { PreviewDialog } from '../../parts/preview';
import { visible } from '../../text/decode';

interface Registration {
    id: number | null;
    incompatibilities: string[];
}

/** The version that a new one starts from. Its references are kept. */
export interface Draft {
    subject: string;
    schemaType: string;
    schema: string;
    references: readonly { name: string }[] | null;
}

/** Registers a schema. The registry checks its compatibility while the user types. */
@customElement('rl-register-schema')
export class RegisterSchemaDialog extends PreviewDialog<Registration> {
    protected override readonly submitLabel = 'Register';

    constructor(private readonly draft?: Draft) {
        super();
    }

    protected override get heading(): string {
        return this.draft ? `Register a version of ${this.draft.subject}` : 'Register a schema';
    }

    protected override get isReady(): boolean {
        return this.preview?.incompatibilities.length === 0;
    }

    private get subject(): string {
        return this.draft?.subject ?? this.fieldValue('subject').trim();
    }

    protected override fields() {
        const { draft, preview } = this;
        const formats = options(
            ['AVRO', 'JSON', 'PROTOBUF'].map((type) => [type, type]),
            draft?.schemaType,
        );
        const references = draft?.references?.map(({ name }) => visible(name)).join(', ');
        return html`
            <div class="fields">
                ${draft ? nothing : field('Subject', html`<input name="subject" placeholder="orders-value" required />`)}
                ${field('Format', html`<select name="schemaType">${formats}</select>`)}
            </div>
            ${field('Schema', html`<textarea name="schema" class="mono" rows="14" required .defaultValue=${draft?.schema ?? ''}></textarea>`, references && `The references stay: ${references}.`)}
            ${this.isReady ? notice('good', 'The schema is valid, and meets the compatibility level.') : nothing}
            ${preview?.incompatibilities.map((reason) => notice('bad', visible(reason)))}
        `;
    }

    protected override request(): object | undefined {
        const schema = this.fieldValue('schema');
        if (!this.subject || !schema.trim()) return undefined;
        return { schema, schemaType: this.fieldValue('schemaType'), references: this.draft?.references };
    }

    protected override send(request: object): Promise<Registration> {
        return post(pathOf('subjects', this.subject, 'versions'), request);
    }

    protected override async submit(): Promise<void> {
        const { id } = await this.send(this.request() ?? {});
        this.receipt = `The schema of ${this.subject} has the id ${id}.`;
    }
}
