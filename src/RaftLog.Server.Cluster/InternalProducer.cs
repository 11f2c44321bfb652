using System.Buffers;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Records;
using RaftLog.Replication.Writing;
using RaftLog.Server.Cluster.Network;

namespace RaftLog.Server.Cluster;

/// <summary>
/// Produces broker-generated records to a topic through a partition leader. The broker's id selects the partition.
/// </summary>
/// <remarks>
/// Wire format:
/// <code>
/// request   topic id : uuid | partition : int32 | count : int32 | count x { milliseconds since 1970 : int64 | value :
/// compact bytes } response  status : int8, see <see cref="ProduceStatus"/>
/// </code>
/// <see cref="PeerCallKind.AppendOwnBatch"/> carries one record batch after the partition. It is used for dead letters,
/// which have keys and headers.
/// </remarks>
internal sealed class InternalProducer(
    IClusterMetadata cluster,
    IPartitionLookup partitions,
    IPeerCalls peers,
    PayloadPool payloads
)
{
    /// <summary>The largest batch that can be sent to another broker.</summary>
    internal const int BatchBytesMax = IPeerCalls.BytesMax - PartitionBytes;

    private const int PartitionBytes = 16 + 4;

    /// <summary>Appends the records in order, as one batch.</summary>
    /// <returns>
    /// Null once the records are committed, otherwise the failure reason. A failed attempt may still have written them.
    /// </returns>
    internal Task<string?> AppendAsync(
        string topicName,
        IReadOnlyList<InternalRecord> records,
        CancellationToken cancellationToken
    ) =>
        AppendAsync(
            topicName,
            cluster.SelfId.Value,
            BatchOf(records),
            PeerCallKind.AppendOwnRecords,
            group => Write(group, records),
            cancellationToken
        );

    /// <summary>Appends dead letters to partition <paramref name="selector"/> modulo the partition count.</summary>
    /// <returns>Null once the batch is committed, otherwise the failure reason.</returns>
    internal Task<string?> AppendBatchAsync(
        string topicName,
        int selector,
        byte[] batch,
        CancellationToken cancellationToken
    ) =>
        AppendAsync(
            topicName,
            selector,
            batch,
            PeerCallKind.AppendOwnBatch,
            group => Write(group, batch),
            cancellationToken
        );

    /// <summary>Handles <see cref="PeerCallKind.AppendOwnBatch"/>.</summary>
    /// <exception cref="InvalidDataException">The request is malformed.</exception>
    internal async ValueTask<ReadOnlyMemory<byte>> HandleBatchAsync(
        PeerIdentity from,
        ReadOnlyMemory<byte> request,
        CancellationToken cancellationToken
    )
    {
        var rules = BatchValidationRules.Default(nowMs: 0) with
        {
            TimestampAfterMaxMs = long.MaxValue,
            BatchBytesMax = request.Length,
            DecompressedBytesMax = RecordBatch.DecompressedBytesMax,
        };
        if (
            request.Length < PartitionBytes
            || BatchValidator.Validate(request.Span[PartitionBytes..], rules, out _) != BatchValidationResult.Valid
        )
            throw new InvalidDataException("Malformed append request: the record batch is invalid.");
        var reader = new KafkaReader(request);
        var group = new RaftGroupId(reader.ReadUuid(), reader.ReadInt32());
        var batch = request[PartitionBytes..];
        return new[] { (byte)await AppendLocallyAsync(group, batch, PeerCallKind.AppendOwnBatch, cancellationToken) };
    }

    private async Task<string?> AppendAsync(
        string topicName,
        int selector,
        byte[] batch,
        PeerCallKind kind,
        Func<RaftGroupId, ReadOnlyMemory<byte>> requestFor,
        CancellationToken cancellationToken
    )
    {
        var image = cluster.Image;
        if (!image.TryGetTopic(topicName, out var topic))
            return "the topic does not exist";
        var partition = topic.Partitions[selector % topic.Partitions.Length];
        var group = topic.GroupOf(partition.Index);
        try
        {
            // Prefer the local replica's status: it is more current than the metadata, and a standalone broker reports
            // no leaders to its controller.
            var isLocalLeader = partitions.TryGet(group, out var replica) && replica.Status.IsLeader;
            var status = isLocalLeader
                ? await AppendLocallyAsync(group, batch, kind, cancellationToken)
                : await CallAsync(partition.Leader, kind, requestFor(group), cancellationToken);
            return status == ProduceStatus.Ok ? null : $"partition {partition.Index} returned {status}";
        }
        catch (PeerCallException e)
        {
            return e.Message;
        }
    }

    /// <summary>Handles the <see cref="PeerCall"/> from another broker.</summary>
    /// <exception cref="InvalidDataException">The request is malformed.</exception>
    internal async ValueTask<ReadOnlyMemory<byte>> HandleAsync(
        PeerIdentity from,
        ReadOnlyMemory<byte> request,
        CancellationToken cancellationToken
    )
    {
        var (group, records) = Read(request);
        var batch = BatchOf(records);
        return new[] { (byte)await AppendLocallyAsync(group, batch, PeerCallKind.AppendOwnRecords, cancellationToken) };
    }

    private async Task<ProduceStatus> CallAsync(
        NodeId leader,
        PeerCallKind kind,
        ReadOnlyMemory<byte> request,
        CancellationToken cancellationToken
    )
    {
        if (leader.IsNone)
            return ProduceStatus.NotLeader;
        var response = await peers.CallAsync(leader, (byte)kind, request, cancellationToken);
        return response.Length == 1 ? (ProduceStatus)response.Span[0] : ProduceStatus.StorageError;
    }

    private async Task<ProduceStatus> AppendLocallyAsync(
        RaftGroupId group,
        ReadOnlyMemory<byte> records,
        PeerCallKind kind,
        CancellationToken cancellationToken
    )
    {
        if (!partitions.TryGet(group, out var partition))
            return ProduceStatus.NotLeader;
        var appended = new AppendObserver();
        var batch = new ProducedBatch
        {
            Payload = payloads.Copy(records.Span),
            RecordSpan = new RecordBatchHeader(records.Span).RecordsCount,
            ProducerId = RecordBatchHeader.NoProducerId,
            ProducerEpoch = -1,
            BaseSequence = -1,
            HasDeadLetters = kind == PeerCallKind.AppendOwnBatch,
        };
        partition.Produce(batch, AckLevel.Quorum, appended, 0);
        return await appended.Status.WaitAsync(cancellationToken);
    }

    private static byte[] BatchOf(IReadOnlyList<InternalRecord> records)
    {
        var builder = new RecordBatchBuilder();
        foreach (var (timestampMs, value) in records)
            builder.Append(timestampMs, null, value);
        return builder.ToArray();
    }

    private static ReadOnlyMemory<byte> Write(RaftGroupId group, byte[] batch)
    {
        var output = new ArrayBufferWriter<byte>(PartitionBytes + batch.Length);
        var writer = new KafkaWriter(output);
        writer.WriteUuid(group.TopicId);
        writer.WriteInt32(group.Partition);
        writer.WriteRaw(batch);
        writer.Complete();
        return output.WrittenMemory;
    }

    private static ReadOnlyMemory<byte> Write(RaftGroupId group, IReadOnlyList<InternalRecord> records)
    {
        var output = new ArrayBufferWriter<byte>(4096);
        var writer = new KafkaWriter(output);
        writer.WriteUuid(group.TopicId);
        writer.WriteInt32(group.Partition);
        writer.WriteInt32(records.Count);
        foreach (var (timestampMs, value) in records)
        {
            writer.WriteInt64(timestampMs);
            writer.WriteBytes(value, flexible: true);
        }

        writer.Complete();
        return output.WrittenMemory;
    }

    private static (RaftGroupId Group, List<InternalRecord> Records) Read(ReadOnlyMemory<byte> request)
    {
        try
        {
            var reader = new KafkaReader(request);
            var group = new RaftGroupId(reader.ReadUuid(), reader.ReadInt32());
            var count = reader.ReadInt32();
            var records = new List<InternalRecord>();
            for (var i = 0; i < count; i++)
                records.Add(new InternalRecord(reader.ReadInt64(), reader.ReadBytes(flexible: true).ToArray()));
            return records.Count > 0 && reader.Remaining == 0
                ? (group, records)
                : throw new InvalidDataException("Malformed append request: no records, or trailing bytes.");
        }
        catch (MalformedMessageException e)
        {
            throw new InvalidDataException($"Malformed append request: {e.Message}", e);
        }
    }

    private sealed class AppendObserver : IProduceObserver
    {
        private readonly TaskCompletionSource<ProduceStatus> _status = new(
            TaskCreationOptions.RunContinuationsAsynchronously
        );

        internal Task<ProduceStatus> Status => _status.Task;

        public void Produced(int slot, in ProduceOutcome outcome) => _status.TrySetResult(outcome.Status);

        public bool IsAwaited(int slot) => true;

        public void Paused(int slot, bool isPaused)
        {
            // The caller waits for this batch before it sends another.
        }
    }
}

/// <summary>A record without a key.</summary>
/// <param name="TimestampMs">Milliseconds since 1970.</param>
/// <param name="Value">The record value.</param>
internal readonly record struct InternalRecord(long TimestampMs, byte[] Value);
