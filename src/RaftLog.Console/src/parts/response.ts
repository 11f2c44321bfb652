/** Renders the loading, stale, partial and error states of a response. */

import { html, nothing } from 'lit';
import type { Problem } from '../api/client';
import type { Poll } from '../api/poll';
import type { PartialResponse } from '../api/shapes';
import { visible } from '../text/decode';
import { count, timeOfDay } from '../text/format';
import { empty, notice } from './blocks';

const reasonsMax = 3;

/** Renders the latest response with `content`, or else the loading or error state. */
export function renderResponse<T>(poll: Poll<T>, content: (value: T) => unknown) {
    if (poll.value !== undefined) return content(poll.value);
    return poll.problem ? empty(titleOf(poll.problem), visible(poll.problem.message)) : html`<p class="loading">Loading…</p>`;
}

/** Warns about stale or partial responses. The app shell reports an unreachable broker. */
export function dataWarnings(...polls: Pick<Poll<Partial<PartialResponse>>, 'value' | 'at' | 'problem'>[]) {
    const failed = polls.find((poll) => poll.value && poll.problem?.status);
    const reasons = [...new Set(polls.flatMap((poll) => poll.value?.missing?.map((gap) => gap.reason) ?? []))];
    const more = reasons.length > reasonsMax ? ` And ${count(reasons.length - reasonsMax)} more.` : '';
    return [
        failed?.problem
            ? notice('warn', html`<strong>As of ${timeOfDay(failed.at)}.</strong> ${visible(failed.problem.message)}`)
            : nothing,
        reasons.length > 0
            ? notice('warn', html`<strong>Incomplete data.</strong> ${visible(reasons.slice(0, reasonsMax).join(' '))}${more}`)
            : nothing,
    ];
}

function titleOf({ status, isRetriable }: Problem): string {
    if (isRetriable) return 'Temporarily unavailable';
    return { 401: 'Not authenticated', 403: 'Not authorized', 404: 'Not found' }[status] ?? 'Request failed';
}
