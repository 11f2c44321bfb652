import type { ReactiveController, ReactiveElement } from 'lit';
import { get, Problem } from './client';

const pauseMinMs = 2000;
const pauseMaxMs = 30_000;
const versionLookMs = 250;

/** After two slow responses in a row, the interval grows to this multiple of the latency, to spare a busy broker. */
const pausePerAnswer = 20;
const earnedMaxMs = 10_000;

/** An obsolete request gets this long to finish before it is aborted, so that the next keystroke can reuse its connection. */
const graceMs = 250;

export interface PollOptions<T> {
    /** The minimum interval after this response. */
    readonly pauseMs?: (value: T) => number;
    /** Whether to poll again after a response. Retriable errors are always retried. */
    readonly repeats?: () => boolean;
    /** A change indicator from another source. Polling is skipped while it has the same value as before the last request. */
    readonly version?: () => string | undefined;
    readonly answered?: (value: T) => void;
}

/** Polls one API path for a view: one request at a time, and none while the view is disconnected or its tab is hidden. */
export class Poll<T> implements ReactiveController {
    /** The latest response. It is kept after a retriable error, and cleared after any other error. */
    value?: T;
    /** The time at which `value` arrived. */
    at = 0;
    /** The error of the latest request, if it failed. */
    problem?: Problem;

    #wanted?: string;
    #answered?: string;
    #version?: string;
    #request?: AbortController;
    #timer?: number;
    #tookMs = 0;

    /** @param path Relative to `api/v1/`. Evaluated before each render; nothing is loaded while it returns undefined. */
    constructor(
        private readonly host: ReactiveElement,
        private readonly path: () => string | undefined,
        private readonly options: PollOptions<T> = {},
    ) {
        host.addController(this);
    }

    /** True while the value belongs to a previous search, sort order or page. It stays visible to avoid flicker while typing. */
    get isOutdated(): boolean {
        return this.#answered !== this.#wanted;
    }

    hostConnected(): void {
        document.addEventListener('visibilitychange', this.#visibilityChanged);
    }

    hostDisconnected(): void {
        document.removeEventListener('visibilitychange', this.#visibilityChanged);
        this.#stop();
        this.#wanted = undefined;
    }

    hostUpdate(): void {
        const path = this.host.isConnected ? this.path() : undefined;
        if (path !== this.#wanted) {
            this.#wanted = path;
            this.problem = undefined;
            if (this.#request) this.#timer ??= setTimeout(() => this.refresh(), graceMs);
            else void this.refresh();
        } else if (!this.#request && this.#timer === undefined && this.#goesOn) {
            this.#askAgain(pauseMinMs);
        }
    }

    refresh(): Promise<void> {
        return this.#ask(false);
    }

    async #ask(isRepeat: boolean): Promise<void> {
        this.#stop();
        const path = this.#wanted;
        if (path === undefined || document.hidden) return;
        const { signal } = (this.#request = new AbortController());
        const [started, version] = [performance.now(), this.options.version?.()];
        const answer = await get<T>(path, signal).catch((problem: Problem) => problem);
        if (signal.aborted) return;
        if (path !== this.#wanted) return this.refresh();

        this.#stop();
        // Polling was paused while the request was in flight. Do not replace the data that the user is reading.
        if (isRepeat && !this.#goesOn) return;
        this.#take(answer);
        this.#version = answer instanceof Problem ? undefined : version;
        const tookMs = performance.now() - started;
        const earned = Math.min(earnedMaxMs, pausePerAnswer * Math.min(tookMs, this.#tookMs));
        this.#tookMs = tookMs;
        const wished = answer instanceof Problem ? 0 : Math.max(earned, this.options.pauseMs?.(answer) ?? 0);
        if (this.#goesOn) this.#askAgain(Math.min(pauseMaxMs, Math.max(pauseMinMs, wished)));
        this.host.requestUpdate();
    }

    /** Failed authentication is not retried, because the broker would treat that as password guessing. */
    get #goesOn(): boolean {
        if (this.#wanted === undefined || this.problem?.status === 401) return false;
        return (this.options.repeats?.() ?? true) || (this.problem?.isPassing ?? this.isOutdated);
    }

    get #isCurrent(): boolean {
        return !this.isOutdated && this.#version !== undefined && this.#version === this.options.version?.();
    }

    #take(answer: T | Problem): void {
        if (answer instanceof Problem) {
            this.problem = answer;
            if (!answer.isPassing || this.isOutdated) this.value = this.#answered = undefined;
            return;
        }
        this.problem = undefined;
        this.value = answer;
        this.at = Date.now();
        this.#answered = this.#wanted;
        this.options.answered?.(answer);
    }

    #askAgain(pauseMs: number): void {
        this.#timer = setTimeout(() => {
            if (!this.#goesOn) this.#stop();
            else if (this.#isCurrent) this.#askAgain(versionLookMs);
            else void this.#ask(true);
        }, pauseMs);
    }

    #stop(): void {
        clearTimeout(this.#timer);
        this.#request?.abort();
        this.#timer = this.#request = undefined;
    }

    readonly #visibilityChanged = () => {
        if (document.hidden) this.#stop();
        else if (this.#goesOn) void this.#ask(true);
    };
}
