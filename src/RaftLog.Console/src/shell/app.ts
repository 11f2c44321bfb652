import { html, nothing, type PropertyValues } from 'lit';
import { customElement, query, state } from 'lit/decorators.js';
import { TrafficHistory } from '../api/history';
import { setPartitionCount, pollInterval } from '../api/intervals';
import { Poll } from '../api/poll';
import type { Overview } from '../api/shapes';
import logo from '../icon.svg';
import { notice, status } from '../parts/blocks';
import { setBootstrapServer } from '../parts/command';
import { icon } from '../parts/icons';
import { View } from '../parts/view';
import { visible } from '../text/decode';
import { timeOfDay, words } from '../text/format';
import { Keyboard, ShortcutsDialog } from './keyboard';
import { Palette } from './palette';
import { currentRoute, href } from './route';
import { menu, pageAt, sections, type Section } from './sections';
import { isDark, themeChanged, toggleTheme } from './theme';

/** A rate needs two samples, so the second is requested early. */
const secondSampleMs = 500;

/** The app shell: navigation, cluster health and the current route's page. */
@customElement('rl-app')
export class App extends View {
    @state() private route = currentRoute();
    /** Only a small window collapses the menu. */
    @state() private isMenuOpen = false;
    @query('main') private main!: HTMLElement;

    readonly #traffic = new TrafficHistory();
    readonly #overview = new Poll<Overview>(this, () => 'overview', {
        intervalMs: pollInterval.overview,
        onResponse: (overview) => this.sample(overview),
    });
    #hasSampled = false;

    override connectedCallback(): void {
        super.connectedCallback();
        const keyboard = new Keyboard();
        this.listen('keydown', (event) => keyboard.press(event as KeyboardEvent));
        this.listen('hashchange', () => (this.route = currentRoute()));
        this.listen(themeChanged, () => this.requestUpdate());
    }

    protected override render() {
        const { value: overview, problem, at } = this.#overview;
        const current = this.route.path[0] ?? 'overview';
        const entry = ({ name, title }: Section) =>
            html`<a href=${href([name])} aria-current=${name === current ? 'page' : nothing}>${icon(name)}${title}</a>`;
        const group = ([heading, entries]: (typeof menu)[number]) =>
            html`<div role="group" aria-label=${heading || nothing}>${heading ? html`<p aria-hidden="true">${heading}</p>` : nothing}${entries.map(entry)}</div>`;
        const retryNotice = `${overview ? `Showing data as of ${timeOfDay(at)}. ` : ''}Retrying automatically.`;
        return html`
            <header class="side">
                <button class="skip" @click=${() => this.main.focus()}>Skip to the content</button>
                <div class="brand">
                    <img src=${logo} alt="" width="28" height="28" />
                    <div>
                        <strong>RaftLog</strong>
                        ${this.health()}
                    </div>
                </div>
                <button class="jump" @click=${() => new Palette().show()}>
                    ${icon('search')}Go to
                    <kbd>Ctrl K</kbd>
                </button>
                <button class="menu" aria-expanded=${this.isMenuOpen} aria-controls="menu" @click=${() => (this.isMenuOpen = !this.isMenuOpen)}>${icon('menu')}Menu</button>
                <nav id="menu" aria-label="Sections" class=${this.isMenuOpen ? 'open' : nothing} @click=${() => (this.isMenuOpen = false)}>${menu.map(group)}</nav>
                <div class="foot">
                    ${overview ? html`<p>Broker ${overview.broker} · ${overview.version} <br />${visible(overview.user)}</p>` : nothing}
                    <div class="beside">
                        <button class="plain" aria-label=${isDark() ? 'Light theme' : 'Dark theme'} @click=${toggleTheme}>
                            ${icon(isDark() ? 'sun' : 'moon')}
                        </button>
                        <button class="plain minor" aria-label="Keyboard shortcuts" @click=${() => new ShortcutsDialog().show()}>${icon('keys')}</button>
                        <a class="minor" href="licenses.txt">Licences</a>
                    </div>
                </div>
            </header>
            <main tabindex="-1">
                ${problem?.status === 0 ? notice('bad', html`<strong>${problem.message}</strong> ${retryNotice}`) : nothing}
                ${pageAt(this.route.path, { overview: this.#overview, traffic: this.#traffic })}
            </main>
        `;
    }

    protected override updated(changed: PropertyValues): void {
        if (!changed.has('route')) return;
        const [section = 'overview', name] = this.route.path;
        document.title = [name && visible(name), sections.find((one) => one.name === section)?.title, 'RaftLog']
            .filter(Boolean)
            .join(' · ');

        // Move the focus to the new page, as a page load does, for screen readers and the Tab key.
        const before: typeof this.route | undefined = changed.get('route');
        if (!before || href(before.path.slice(0, 2)) === href(this.route.path.slice(0, 2))) return;
        this.main.focus({ preventScroll: true });
        scrollTo(0, 0);
    }

    private health() {
        const { value, problem } = this.#overview;
        if (problem) return status('quiet', problem.status === 0 ? 'No response' : 'Health unknown');
        if (!value) return status('quiet', 'Connecting');
        return status(({ healthy: 'good', degraded: 'warn', critical: 'bad' } as const)[value.health], words(value.health));
    }

    private sample({ bootstrapServer, counts, traffic }: Overview): void {
        setBootstrapServer(bootstrapServer);
        setPartitionCount(counts.partitions);
        this.#traffic.add(traffic);
        if (!this.#hasSampled) setTimeout(() => this.#overview.refresh(), secondSampleMs);
        this.#hasSampled = true;
    }
}
