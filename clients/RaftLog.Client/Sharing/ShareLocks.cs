using System.Buffers;
using RaftLog.Client.Consuming;
using RaftLog.Client.Reading;
using RaftLog.Records;

namespace RaftLog.Client.Sharing;

/// <summary>
/// The locks that a member holds in one partition, and their acknowledgements. Used only on the flow's loop.
/// </summary>
internal sealed class ShareLocks(ShareFlow flow, GroupPartition partition)
{
    private const sbyte Gap = 0;
    private const sbyte Renew = 4;

    /// <summary>Bounds the memory that a faulty response can claim.</summary>
    private const int OffsetsMax = 1_000_000;

    private readonly SortedDictionary<long, HeldRecord> _held = [];
    private readonly List<(HeldRecord Record, sbyte Type)> _sent = [];

    internal bool IsEmpty => _held.Count == 0 && _sent.Count == 0;

    internal bool IsRenewing => _sent.Exists(static sent => sent.Type == Renew);

    internal bool HasUnsettledSince(TimeSpan time) =>
        _held.Values.Any(record => !record.IsSettled && (record.BegunAt ?? record.LockedAt) >= time);

    /// <summary>Decodes the acquired records of a response, and returns those for the application.</summary>
    /// <exception cref="RaftLogException">The response is corrupt.</exception>
    internal List<HeldRecord> Acquired(ShareFetchResponse.PartitionData row)
    {
        var now = flow.Now;
        SortedList<long, HeldRecord> acquired = [];
        foreach (var range in row.AcquiredRecords)
        {
            for (var offset = range.FirstOffset; offset <= range.LastOffset && acquired.Count < OffsetsMax; offset++)
                acquired[offset] = new HeldRecord(partition, offset, range.DeliveryCount, flow.Changed)
                {
                    LockedAt = now,
                };
        }

        if (Decode(row.Records.Bytes, acquired) is var (from, cause))
            ReleaseUndecoded(acquired.Values.Where(record => record.Offset >= from).ToList(), cause);
        foreach (var record in acquired.Values)
        {
            // A record that returns has lost its earlier lock, unless this member is just releasing it.
            if (
                _held.TryGetValue(record.Offset, out var earlier)
                && !_sent.Contains((earlier, (sbyte)ShareOutcome.Released))
            )
                earlier.Lose();
            _held[record.Offset] = record;
        }

        return [.. acquired.Values.Where(static record => record.Record is not null)];
    }

    /// <summary>
    /// Returns the outcomes and renewals to send. <see cref="Acknowledged"/> must follow unless there are none.
    /// </summary>
    internal List<ShareAcknowledgeRequest.AcknowledgementBatch> TakeBatches(TimeSpan lockDuration)
    {
        var now = flow.Now;
        foreach (var record in _held.Values)
        {
            if (record.IsSettled)
                _sent.Add((record, record.Acknowledgement is { } settled ? (sbyte)settled.Outcome : Gap));
            else if (
                record.MayRenew
                && (now - record.LockedAt > lockDuration / 3 || now - record.LockedAt > record.LockDuration / 3)
                && now - (record.BegunAt ?? now) < flow.ProcessingTimeMax
            )
                _sent.Add((record, Renew));
        }

        if (_sent.Find(static sent => sent.Record.IsIsolated).Record is { } isolated)
            _sent.RemoveAll(sent => sent.Record != isolated);

        List<ShareAcknowledgeRequest.AcknowledgementBatch> batches = [];
        Acknowledgement? previous = null;
        foreach (var (record, type) in _sent)
        {
            var details = type == Renew ? null : record.Acknowledgement;
            if (
                batches is [.., var last]
                && (last.LastOffset + 1, last.AcknowledgeTypes[0], previous) == (record.Offset, type, details)
            )
                last.LastOffset++;
            else
                batches.Add(
                    new()
                    {
                        FirstOffset = record.Offset,
                        LastOffset = record.Offset,
                        AcknowledgeTypes = [type],
                        ReleaseDelayMs = details?.DelayMs ?? -1,
                        FailureReason = details?.Reason ?? "",
                        IsUntried = details is { IsUntried: true },
                    }
                );
            previous = details;
        }

        return batches;
    }

    /// <summary>Applies the result of the last <see cref="TakeBatches"/>.</summary>
    internal void Acknowledged(Problem result)
    {
        // A broker applies all of a partition's acknowledgements or none, so one invalid record fails the others too.
        var concernsOneRecord =
            result.Code is ErrorCode.InvalidRecordState or ErrorCode.InvalidRequest or ErrorCode.PolicyViolation;
        foreach (var (record, type) in _sent)
        {
            record.IsIsolated = concernsOneRecord && _sent.Count > 1;
            if (result.Code == ErrorCode.None && type == Renew)
                (record.LockedAt, record.LockDuration) = (flow.Now, null);
            else if (result.Code == ErrorCode.None)
                Remove(record).Confirm();
            else if (_held.GetValueOrDefault(record.Offset) != record)
                record.Lose();
        }

        if (concernsOneRecord && _sent is [var (only, onlyType)])
        {
            // The group may forbid renewal. The lock is then valid until it expires.
            only.MayRenew = false;

            // Only a refused delay is the application's error. A new leader may call a lost lock INVALID_REQUEST.
            if (onlyType != Renew)
                Lose(
                    [only],
                    result.Description,
                    result.Code == ErrorCode.PolicyViolation ? flow.Health.FailureOf(result) : null
                );
        }
        else if (!concernsOneRecord && result.Code != ErrorCode.None && _sent.Count > 0)
        {
            LoseAll(result.Description);
        }

        _sent.Clear();
    }

    /// <summary>Gives the new and renewed locks the current duration, and loses the expired locks.</summary>
    internal void Expire(TimeSpan lockDuration)
    {
        var now = flow.Now;
        foreach (var record in _held.Values)
            record.LockDuration ??= lockDuration;
        Lose(
            [.. _held.Values.Where(record => !record.IsSettled && now - record.LockedAt > record.LockDuration)],
            "The locks expired. Check ProcessingTimeMax and the group's share.record.lock.duration.ms."
        );
    }

    internal void LoseAll(string reason) =>
        Lose([.. _held.Values.Union(_sent.Select(static sent => sent.Record))], reason);

    private void Lose(List<HeldRecord> records, string reason, Exception? error = null)
    {
        records.ForEach(record => Remove(record).Lose(error));
        if (records.Count > 0)
            ShareLog.LocksLost(flow.Log, flow.GroupId, records.Count, reason);
    }

    /// <summary>Leaves a later delivery of the same offset in place.</summary>
    private HeldRecord Remove(HeldRecord record)
    {
        if (_held.GetValueOrDefault(record.Offset) == record)
            _held.Remove(record.Offset);
        return record;
    }

    /// <summary>Otherwise they would be acknowledged as gaps, and finish without a dead letter.</summary>
    private void ReleaseUndecoded(List<HeldRecord> records, Exception cause)
    {
        if (records is not [var first, ..])
            return;
        ShareLog.DeliveryFailed(flow.Log, cause, first.DeliveryCount, first.Offset, partition.Name, flow.GroupId);
        first.TryAcknowledge(Acknowledgement.Threw(cause));
        records.ForEach(static record => record.TryAcknowledge(Acknowledgement.Untried));
    }

    /// <returns>Null, or the offset at which decoding has stopped and the cause, such as a lack of memory.</returns>
    private (long From, Exception Cause)? Decode(ReadOnlyMemory<byte> bytes, SortedList<long, HeldRecord> acquired)
    {
        var decoder = new BatchDecoder<byte[], byte[]>(partition.Topic, Serdes.ByteArray, Serdes.ByteArray);
        var next = 0L;
        for (var length = 0; !bytes.IsEmpty && acquired.Count > 0; bytes = bytes[length..])
        {
            // Kafka may end a response with a part of a batch, which normally has no acquired records.
            var status = RecordBatch.ReadFrame(bytes.Span, out length);
            if (status == OperationStatus.NeedMoreData)
                return (next, new EndOfStreamException("The response ends within the record's batch."));
            if (status != OperationStatus.Done || !RecordBatch.HasValidCrc(bytes.Span[..length]))
                throw flow.Health.FailureOf(
                    new Problem(ErrorCode.CorruptMessage, Detail: $"A batch of {partition.Name} is corrupt.")
                );
            var header = new RecordBatchHeader(bytes.Span);
            next = header.LastOffset.Value + 1;
            if (header.IsControl)
                continue;
            var batch = new FetchedBatch(partition.Partition, acquired.Keys[0], acquired.Keys[^1] + 1, bytes[..length]);
            var records = decoder.Decode(batch, out var failure);
            foreach (var record in records)
                acquired.GetValueOrDefault(record.Offset)?.Record = record;
            if (failure is not null)
                return (failure.Offset, failure.InnerException ?? failure);
        }

        return null;
    }
}
