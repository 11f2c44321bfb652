namespace RaftLog.PeerProtocol.Connections;

/// <summary>The traffic of an outbound connection. The acceptor treats all kinds alike.</summary>
internal enum LaneKind
{
    /// <summary>Heartbeats, votes and other small messages. It never carries an entry.</summary>
    Urgent,

    /// <summary>
    /// The heartbeats of every other interval. A saturated link drops packets, and a few losses in a row stall one TCP
    /// connection for longer than an election timeout.
    /// </summary>
    Heartbeat,

    /// <summary>The appends and acknowledgements of a share of the groups.</summary>
    Replication,

    /// <summary>The appends of groups with large entries, which cannot be split and would delay other groups.</summary>
    LargeEntries,

    /// <summary>Snapshots, repairs and RPCs.</summary>
    Bulk,
}
