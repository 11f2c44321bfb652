using System.Buffers;
using RaftLog.PeerProtocol.Wire;

namespace RaftLog.PeerProtocol.Tests.Support;

/// <summary>Records the content of decoded frames.</summary>
internal sealed class RecordingSink : IFrameSink
{
    internal List<Received> Messages { get; } = [];

    internal List<string> Others { get; } = [];

    public void OnMessage(RaftGroupId group, in RaftMessage message, LogEntry[] entries)
    {
        var payloads = entries.Select(static entry => Convert.ToHexString(entry.PayloadSpan)).ToArray();
        var chunk = message.Chunk is null ? null : Convert.ToHexString(message.Chunk.Span);
        Messages.Add(
            new Received(
                group,
                message with
                {
                    Chunk = null,
                },
                [.. entries.Select(static entry => entry with { Payload = null })],
                payloads,
                chunk
            )
        );
        EntryCodec.Release(entries);
        message.Chunk?.Release();
    }

    public void OnNodeHeartbeat(NodeHeartbeat heartbeat) =>
        Others.Add(
            $"heartbeat {heartbeat.Digest.Count} {heartbeat.Digest.Sum:x} {heartbeat.Disk.State} {heartbeat.Disk.Latency}"
                + $" {heartbeat.Space.Level} {heartbeat.Space.InFlightBytesMax}"
        );

    public void OnQuiesce(QuiesceStep step, in QuiescePoint point) =>
        Others.Add($"sleep {step} {point.Group.TopicId} {point.Group.Partition} {point.Term} {point.LastIndex}");

    public void OnPing(ulong number) => Others.Add($"ping {number}");

    public void OnPong(ulong number) => Others.Add($"pong {number}");

    public void OnCallRequest(ulong id, byte kind, in ReadOnlySequence<byte> request) =>
        Others.Add($"call {id} {kind} {Convert.ToHexString(request.ToArray())}");

    public void OnCallResponse(ulong id, bool failed, in ReadOnlySequence<byte> response) =>
        Others.Add($"answer {id} {failed} {Convert.ToHexString(response.ToArray())}");

    public void OnGoAway() => Others.Add("go away");
}
