namespace RaftLog.Chaos.Groups;

/// <summary>
/// Recognizes from librdkafka's <c>cgrp</c> debug log that a static member has fenced itself (librdkafka issue 3437).
/// When the session times out in the client, librdkafka clears its member id, but sends heartbeats and commits until
/// the application has given up its partitions. A coordinator that still knows the instance responds to the empty
/// member id with FENCED_INSTANCE_ID, as Kafka does. No other fencing is recognized.
/// </summary>
/// <remarks>librdkafka's main thread writes all the relevant lines, so they arrive in order.</remarks>
internal sealed class SelfFencing
{
    private bool _lacksMemberId;
    private bool _hasSentWithoutMemberId;
    private volatile bool _hasOccurred;

    /// <summary>True from just before the application gets the fatal error.</summary>
    internal bool HasOccurred => _hasOccurred;

    internal void Read(string line)
    {
        if (Has("Consumer group session timed out"))
            _lacksMemberId = true;
        else if (Has("updating member id \"\" ->"))
            (_lacksMemberId, _hasSentWithoutMemberId) = (false, false);
        else if (Has("Heartbeat for group") || Has("Committing offsets for"))
            _hasSentWithoutMemberId = _lacksMemberId;
        else if (Has("Static consumer fenced") && (Has("heartbeat error response") || Has("OffsetCommit failed")))
            _hasOccurred |= _hasSentWithoutMemberId;

        bool Has(string text) => line.Contains(text, StringComparison.Ordinal);
    }
}
