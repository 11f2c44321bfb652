import { html, nothing } from 'lit';
import { customElement, property } from 'lit/decorators.js';
import { Poll } from '../../api/poll';
import { Actions } from '../../parts/actions';
import { card, choice, figures, link, tag } from '../../parts/blocks';
import '../../parts/copy';
import { heading, Page } from '../../parts/page';
import { renderResponse } from '../../parts/response';
import { parameter } from '../../shell/route';
import { indented, isJson, visible } from '../../text/decode';
import { diffLines } from '../../text/diff';
import { RegisterSchemaDialog } from './register';

export interface Subject {
    name: string;
    schemaType: string;
    compatibility: string;
    versions: { version: number; id: number }[];
}

interface Schema {
    version: number;
    schema: string;
    references: { name: string; subject: string; version: number }[] | null;
}

/** One version of a subject, with its differences from another version. */
@customElement('rl-subject')
export class SubjectPage extends Page {
    @property() name = '';

    readonly #subject = new Poll<Subject>(this, () => this.path);
    readonly #shown = new Poll<Schema>(this, () => this.pathOf(this.shownVersion), { repeats: () => false });
    readonly #base = new Poll<Schema>(this, () => this.pathOf(this.baseVersion), { repeats: () => false });
    readonly #actions = new Actions(this, this.#subject);

    private get path(): string {
        return `subjects/${encodeURIComponent(this.name)}`;
    }

    /** The version numbers, newest first. */
    private get versions(): number[] {
        return this.#subject.value?.versions.map(({ version }) => version).reverse() ?? [];
    }

    private get shownVersion(): number | undefined {
        return Number(parameter('version')) || this.versions[0];
    }

    private get baseVersion(): number | undefined {
        return parameter('base') ? Number(parameter('base')) : this.versions.find((version) => version < (this.shownVersion ?? 0));
    }

    protected override render() {
        const subject = this.#subject.value;
        const shown = this.#shown.value;
        const draft = subject && shown && { ...shown, subject: this.name, schemaType: subject.schemaType, schema: textOf(shown) };
        const actions = draft && this.#actions.createButton('Register a version', () => new RegisterSchemaDialog(draft));
        return [
            heading(this.name, { up: 'Schemas', beside: subject && tag(subject.schemaType), actions }),
            this.#actions.receipt(),
            renderResponse(this.#subject, (value) => this.content(value)),
        ];
    }

    private pathOf(version?: number): string | undefined {
        return version ? `${this.path}/schema?version=${version}` : undefined;
    }

    private content({ compatibility, versions }: Subject) {
        const numbered = this.versions.map((version) => [`${version}`, `Version ${version}`] as const);
        const id = versions.find(({ version }) => version === this.shownVersion)?.id;
        return html`
            ${figures(['Versions', versions.length], ['Schema id', id], ['Compatibility', compatibility])}
            <div class="toolbar">
                ${choice('Show', 'version', [['', 'Latest version'], ...numbered])}
                ${choice('Compare with', 'base', [['', 'Previous version'], ['0', 'Nothing'], ...numbered])}
            </div>
            ${renderResponse(this.#shown, (shown) => (this.baseVersion ? renderResponse(this.#base, (base) => schemaCard(shown, base)) : schemaCard(shown, shown)))}
        `;
    }
}

function schemaCard(shown: Schema, base: Schema) {
    const runs = diffLines(linesOf(base), linesOf(shown)).map(({ sign, lines }) => {
        const text = visible(lines.map((line) => `${sign} ${line}\n`).join(''));
        return sign === '+' ? html`<ins>${text}</ins>` : sign === '-' ? html`<del>${text}</del>` : text;
    });
    const references = shown.references?.map(
        ({ subject, version }) => html`<li>${link(`${subject}, version ${version}`, ['schemas', subject], { version })}</li>`,
    );
    return [
        card(
            shown.version === base.version ? `Version ${shown.version}` : `Changes from version ${base.version} to ${shown.version}`,
            html`<pre class="schema" role="group" aria-label="Schema" tabindex="0">${runs}</pre>`,
            html`<rl-copy what="schema" .text=${shown.schema}></rl-copy>`,
        ),
        references ? card('References', html`<ul class="references">${references}</ul>`) : nothing,
    ];
}

function textOf({ schema }: Schema): string {
    return isJson(schema)
        ? indented(schema)
              .map((token) => token.text)
              .join('')
        : schema.trimEnd();
}

/** Includes the references, because two versions may differ only in those. */
function linesOf(shown: Schema): string[] {
    const references = (shown.references ?? []).map(({ name, subject, version }) => `// ${name}: ${subject}, version ${version}`);
    return [...references, ...textOf(shown).split('\n')];
}
