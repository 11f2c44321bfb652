import { html } from 'lit';

const paths = {
    overview: 'M1.5 8.5h3l2-5.5 3 10 2-4.5h3',
    brokers: 'M2.5 2.5h11v4.5h-11zM2.5 9h11v4.5h-11zM5 4.75h.01M5 11.25h.01',
    topics: 'M2.5 4h11M2.5 8h11M2.5 12h7',
    schemas: 'M6 2.5C2.5 2.5 5.5 8 2 8c3.5 0 .5 5.5 4 5.5M10 2.5c3.5 0 .5 5.5 4 5.5-3.5 0-.5 5.5-4 5.5',
    groups: 'M6 7.5a2.25 2.25 0 1 0 0-4.5 2.25 2.25 0 0 0 0 4.5M1.75 13a4.35 4.35 0 0 1 8.5 0M10.75 3.25a2.2 2.2 0 0 1 0 4M12.25 9.75a4.3 4.3 0 0 1 2 3.25',
    queues: 'M2.5 4.5v7M6 4.5v7M9 8h5M11.75 5.75L14 8l-2.25 2.25',
    raft: 'M8 5.5a1.75 1.75 0 1 0-.01 0M3.25 14a1.75 1.75 0 1 0-.01 0M12.75 14a1.75 1.75 0 1 0-.01 0M7 5.5l-3 5M9 5.5l3 5',
    disks: 'M2.5 4c0-2.5 11-2.5 11 0s-11 2.5-11 0v8c0 2.5 11 2.5 11 0V4M2.5 8c0 2.5 11 2.5 11 0',
    events: 'M8 14A6 6 0 1 0 8 2a6 6 0 0 0 0 12M8 4.75V8l2.25 1.5',
    transactions: 'M5 2.5H2.5v11H5M11 2.5h2.5v11H11M5.5 8.25l1.75 1.75 3.25-3.75',
    reassignments: 'M2.5 5h10.5M10.5 2.5L13 5l-2.5 2.5M13.5 11H3M5.5 8.5L3 11l2.5 2.5',
    balancer: 'M8 2.5v11M5 13.5h6M3.5 4.5h9M1.5 9.5l2-5 2 5zM10.5 9.5l2-5 2 5z',
    backups: 'M2 3h12v3H2zM3 6v7.5h10V6M6.5 8.75h3',
    mirrors: 'M8 2v12M5.5 4.5v7h-4zM10.5 4.5v7h4z',
    users: 'M8 7.5a2.5 2.5 0 1 0-.01 0M3 13.5a5.2 5.2 0 0 1 10 0',
    acls: 'M3.5 7h9v6.5h-9zM5.5 7V5a2.5 2.5 0 0 1 5 0v2M8 9.75v1',
    quotas: 'M3 12.5a6 6 0 1 1 10 0M8 9.5l2.5-3',
    menu: 'M2.5 4h11M2.5 8h11M2.5 12h11',
    search: 'M7 11.5a4.5 4.5 0 1 0 0-9 4.5 4.5 0 0 0 0 9M10.5 10.5l3 3',
    plus: 'M8 3v10M3 8h10',
    check: 'M3 8.5l3.25 3.25L13 4.75',
    alert: 'M8 2l6.5 11.5h-13zM8 6.5v3M8 11.5h.01',
    down: 'M4 6l4 4 4-4',
    copy: 'M5.5 5.5h8v8h-8zM3 10.5h-.5v-8h8V3',
    sun: 'M8 10.75a2.75 2.75 0 1 0-.01 0M8 1.5v1M8 13.5v1M1.5 8h1M13.5 8h1M3.4 3.4l.7.7M11.9 11.9l.7.7M3.4 12.6l.7-.7M11.9 4.1l.7-.7',
    moon: 'M13.5 9.5a5.75 5.75 0 1 1-7-7 4.95 4.95 0 0 0 7 7',
    keys: 'M1.5 4h13v8h-13zM5.5 9.5h5M4.5 6.5h.01M8 6.5h.01M11.5 6.5h.01',
};

export type Icon = keyof typeof paths;

export function icon(name: Icon) {
    return html`<svg class="icon" viewBox="0 0 16 16" aria-hidden="true"><path d=${paths[name]} /></svg>`;
}
