import { html } from 'lit';
import { customElement } from 'lit/decorators.js';
import { Dialog } from '../parts/dialog';
import { Palette } from './palette';
import { visit } from './route';
import { sections } from './sections';

/** The shortcuts. Everything that they do can be reached with Tab, too. */
export class Keyboard {
    #isAfterG = false;

    press(event: KeyboardEvent): void {
        const action = document.querySelector('dialog') ? undefined : this.#actionOf(event);
        if (!action) return;
        event.preventDefault();
        action();
    }

    #actionOf({ key, ctrlKey, metaKey, altKey, target }: KeyboardEvent): (() => unknown) | undefined {
        const isAfterG = this.#isAfterG;
        this.#isAfterG = false;
        if ((ctrlKey || metaKey) && key === 'k') return () => new Palette().show();
        if (ctrlKey || metaKey || altKey || (target as Element).matches('input:not([type=checkbox]), textarea, select')) return undefined;

        const section = isAfterG && sections.find((one) => one.key === key);
        if (section) return () => visit([section.name]);
        return {
            g: () => (this.#isAfterG = true),
            j: () => focusRow(1),
            k: () => focusRow(-1),
            '/': () => document.querySelector<HTMLElement>('main input[type=search]')?.focus(),
            '?': () => new ShortcutsDialog().show(),
        }[key];
    }
}

function focusRow(step: 1 | -1): void {
    const controls = 'a, button';
    const rows = [...document.querySelectorAll('main tbody > tr:not(.opened)')].filter((row) => row.querySelector(controls));
    const current = rows.findIndex((row) => row.contains(document.activeElement));
    rows[current < 0 ? 0 : current + step]?.querySelector<HTMLElement>(controls)?.focus();
}

@customElement('rl-keys')
export class ShortcutsDialog extends Dialog {
    protected override render() {
        const keys = [
            ['Ctrl K', 'Go to a page, a topic or a group'],
            ['/', 'Search this page'],
            ['j', 'Next row'],
            ['k', 'Previous row'],
            ['← →', 'Earlier and later values of a chart'],
            ...sections.map(({ key, title }) => [`g ${key}`, title]),
        ];
        return html`
            <dialog aria-labelledby="dialog-heading">
                <div class="stack">
                    <h2 id="dialog-heading">Keyboard shortcuts</h2>
                    <dl class="keys">
                        ${keys.map(([key, effect]) => html`<dt><kbd>${key}</kbd></dt> <dd>${effect}</dd>`)}
                    </dl>
                    <div class="actions"><button @click=${this.close}>Close</button></div>
                </div>
            </dialog>
        `;
    }
}
