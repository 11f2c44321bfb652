import { LitElement } from 'lit';

/** The base class of console elements. It has no shadow root, so one style sheet applies everywhere and labels find their controls. */
export abstract class View extends LitElement {
    #disconnectSignal = new AbortController();

    protected override createRenderRoot(): HTMLElement {
        return this;
    }

    override connectedCallback(): void {
        this.#disconnectSignal = new AbortController();
        super.connectedCallback();
    }

    override disconnectedCallback(): void {
        super.disconnectedCallback();
        this.#disconnectSignal.abort();
    }

    /** Aborted when this element is removed from the page. */
    protected get disconnectSignal(): AbortSignal {
        return this.#disconnectSignal.signal;
    }

    /** Defers work until after the next paint. In a hidden tab, the work waits until the tab is visible. */
    afterFrame(work: () => void): void {
        const { disconnectSignal } = this;
        requestAnimationFrame(() => setTimeout(() => disconnectSignal.aborted || work()));
    }

    /** Listens to `window` until this element leaves the page. */
    protected listen(type: string, listener: (event: Event) => void): void {
        addEventListener(type, listener, { signal: this.disconnectSignal });
    }
}
