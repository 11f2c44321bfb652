import { html, nothing } from 'lit';
import { href } from '../shell/route';
import { visible } from '../text/decode';
import { View } from './view';

/** A view that renders again when the URL changes. */
export abstract class Page extends View {
    override connectedCallback(): void {
        super.connectedCallback();
        this.classList.add('page');
        this.listen('hashchange', () => this.requestUpdate());
    }
}

/** @param extras `up` is the section that the page belongs to, `beside` follows the title, and `actions` are at the other end. */
export function heading(title: string, extras: { up?: string; beside?: unknown; actions?: unknown } = {}) {
    const { up, beside, actions } = extras;
    return html`
        <div class="heading">
            ${up ? html`<a class="up" href=${href([up.toLowerCase()])}>${up}</a>` : nothing}
            <h1>${visible(title)}</h1>
            ${beside}
            <div class="actions">${actions}</div>
        </div>
    `;
}

/** Links to a page's tabs under `path`. The first tab has no URL segment. */
export function tabs(path: readonly string[], current: string, titles: readonly string[]) {
    return html`
        <nav class="tabs" aria-label="Page tabs">
            ${titles.map((title, i) => {
                const name = i === 0 ? '' : title.toLowerCase();
                return html`<a href=${href(name ? [...path, name] : path)} aria-current=${name === current ? 'page' : nothing}>${title}</a>`;
            })}
        </nav>
    `;
}
