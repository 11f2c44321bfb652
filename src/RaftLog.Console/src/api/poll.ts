import type { ReactiveController, ReactiveElement } from 'lit';
import { get, Problem } from './client';

const pauseMinMs = 2000;
const pauseMaxMs = 30_000;
const versionLookMs = 250;

/** An answer that takes long twice in a row is asked for less often, so that an open page adds little to a busy broker's work. */
const pausePerAnswer = 20;
const earnedMaxMs = 10_000;

/** A request that is not wanted any more may end by itself within this time, which keeps its connection for the next key that is typed. */
const graceMs = 250;

export interface PollOptions<T> {
    /** The shortest pause after this answer. */
    readonly pauseMs?: (value: T) => number;
    /** Whether to ask again after an answer. After a broker that was away it always is. */
    readonly repeats?: () => boolean;
    /** Tells from elsewhere that the answer may have changed. While it is what it was before the last request, none follows. */
    readonly version?: () => string | undefined;
    readonly answered?: (value: T) => void;
}

/** Keeps one answer of the API fresh for a view: one request at a time, and none while the view is gone or its tab is hidden. */
export class Poll<T> implements ReactiveController {
    /** The newest answer. It outlasts a broker that is away, but not a refusal. */
    value?: T;
    /** When that came. */
    at = 0;
    /** What became of the newest request, if it failed. */
    problem?: Problem;

    #wanted?: string;
    #answered?: string;
    #version?: string;
    #request?: AbortController;
    #timer?: number;
    #tookMs = 0;

    /** @param path Below `api/v1/`. It is asked before each drawing of the view, and nothing is loaded while it is undefined. */
    constructor(
        private readonly host: ReactiveElement,
        private readonly path: () => string | undefined,
        private readonly options: PollOptions<T> = {},
    ) {
        host.addController(this);
    }

    /** The value is still that of another search, order or page. It stays meanwhile, so that typing does not make the view flicker. */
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
        // The user has begun to read meanwhile, and what they look at is not to be taken away.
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

    /** A wrong password is not tried again and again: that would count as guessing. */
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
