import { LitElement } from 'lit';

/** The base class of console elements. It has no shadow root, so one style sheet applies everywhere and labels find their controls. */
export abstract class View extends LitElement {
    #presence = new AbortController();

    protected override createRenderRoot(): HTMLElement {
        return this;
    }

    override connectedCallback(): void {
        this.#presence = new AbortController();
        super.connectedCallback();
    }

    override disconnectedCallback(): void {
        super.disconnectedCallback();
        this.#presence.abort();
    }

    /** Aborted when this element is removed from the page. */
    protected get presence(): AbortSignal {
        return this.#presence.signal;
    }

    /** Defers work until after the next paint. In a hidden tab, the work waits until the tab is visible. */
    afterFrame(work: () => void): void {
        const { presence } = this;
        requestAnimationFrame(() => setTimeout(() => presence.aborted || work()));
    }

    /** Listens to `window` until this element leaves the page. */
    protected listen(type: string, listener: (event: Event) => void): void {
        addEventListener(type, listener, { signal: this.presence });
    }
}
