/** Renders the pages of groups and queues against a stubbed admin API. */
import { afterEach, expect, vi } from 'vitest';
import type { Group, Position } from '../src/api/shapes';
import '../src/pages/groups/group';
import '../src/pages/groups/list';
import '../src/pages/groups/queues';

// uPlot needs a canvas.
vi.mock('../src/parts/chart', () => ({}));

afterEach(() => document.body.replaceChildren());

export function positionOf(topic: string, partition: number, lag: number): Position {
    return { topic, partition, committedOffset: '0', endOffset: '5000', member: null, lag, lagRange: { min: lag, max: lag }, lagMs: null };
}

export function groupOf(type: string, positions: Position[] = []): Group {
    const figures = { lag: null, lagRange: null, lagMs: null, deadLetters: null };
    return {
        id: 'mailers',
        type,
        state: 'Empty',
        coordinator: 1,
        assignor: null,
        members: [],
        warnings: [],
        missing: [],
        positions,
        ...figures,
    };
}

export function textOf(element: Element): string {
    return element.textContent.replace(/\s+/g, ' ');
}

/** Waits until the page shows a table. Every GET returns `response`, and every POST returns `preview`. */
export async function showPage(tag: string, response: object, preview?: object): Promise<HTMLElement> {
    vi.stubGlobal('fetch', async (_: URL, { method }: RequestInit) => Response.json(method === 'POST' ? preview : response));
    const page = document.body.appendChild(Object.assign(document.createElement(tag), { name: 'mailers' }));
    await vi.waitFor(() => expect(page.querySelector('tbody a')).not.toBeNull());
    return page;
}

export async function openDialog(group: Group, label: string, preview?: object): Promise<HTMLDialogElement> {
    const page = await showPage('rl-group', group, preview);
    [...page.querySelectorAll('button')].find((button) => button.textContent === label)?.click();
    return vi.waitUntil(() => document.querySelector('dialog'));
}
