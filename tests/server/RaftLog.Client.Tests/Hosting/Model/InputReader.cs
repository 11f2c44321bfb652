using System.Collections.Concurrent;

namespace RaftLog.Client.Tests.Hosting.Model;

/// <summary>
/// Reads the input topic with <see cref="Reader{TKey,TValue}.ResumeAsync"/>, and resumes after exceptions until the
/// topic is recreated.
/// </summary>
internal sealed class InputReader(ModelRunState scene, Operation.Read read)
{
    private readonly int _epoch = scene.Ledger.Epoch;
    private readonly int _partitions = scene.Partitions;
    private readonly Entry[] _writtenBefore = scene.Ledger.Known();
    private readonly ConcurrentDictionary<int, long> _expected = [];
    private volatile bool _hasEnded;

    /// <summary>
    /// Describes a record that this reader still has to get; null if there is none. A reader need not get partitions
    /// that were added later.
    /// </summary>
    internal string? FindMissing(Entry[] known)
    {
        if (_hasEnded || !scene.Ledger.IsStableSince(_epoch))
            return null;
        if (!read.Follows)
            return $"{read.Reader} did not reach the end";
        return known
            .Where(e => e.Partition < _partitions && !HasRead(e))
            .Select(e => $"{read.Reader} did not get {e}")
            .FirstOrDefault();
    }

    internal async Task RunAsync(CancellationToken stop)
    {
        await using var client = scene.NewClient(read.Reader);
        await using var reader = client.CreateReader<string, Item>(
            scene.Input,
            new()
            {
                ValueDeserializer = new ItemDeserializer(scene.Ledger, ItemDeserializer.Reject),
                FetchWaitMax = ModelRunState.FetchWait,
                FetchBytesMax = scene.Workload.FetchBytes,
            }
        );
        var offsets = new Dictionary<int, long>();
        while (!_hasEnded && !stop.IsCancellationRequested && scene.Ledger.IsStableSince(_epoch))
        {
            try
            {
                await ReadAsync(reader, offsets, stop);
                _hasEnded = true;
            }
            catch (RecordFormatException e)
            {
                Take(new Entry(ModelRunState.PoisonOf(e), e.Partition.Partition, e.Offset));
                offsets[e.Partition.Partition] = e.Offset + 1;
            }
            catch (RaftLogException e)
            {
                scene.History.Note(read.Reader, e.Message);
                await scene.Clock.NextTick;
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                // The run ends.
            }
        }
    }

    private async Task ReadAsync(Reader<string, Item> reader, Dictionary<int, long> offsets, CancellationToken stop)
    {
        var isOnOldTopic = false;
        await foreach (var record in reader.ResumeAsync(offsets, read.Follows ? null : Position.End, stop))
        {
            var entry = Entry.Of(record);
            isOnOldTopic |= scene.Ledger.IsStableSince(_epoch);
            if (isOnOldTopic && entry.Item.Epoch > _epoch + 1)
                Fail($"continued in the recreated topic, with {entry}");
            Take(entry);
        }

        if (!scene.Ledger.IsStableSince(_epoch))
            return;
        foreach (var entry in _writtenBefore.Where(e => !HasRead(e)))
            Fail($"ended without {entry}");
    }

    private void Take(Entry entry)
    {
        if (!scene.Ledger.IsStableSince(_epoch))
            return;
        var expected = _expected.GetValueOrDefault(entry.Partition);
        if (entry.Offset != expected)
            Fail($"got {entry} instead of offset {expected}");
        _expected[entry.Partition] = entry.Offset + 1;
        scene.Ledger.Locate(entry, _epoch);
    }

    private bool HasRead(Entry entry) => entry.Offset < _expected.GetValueOrDefault(entry.Partition);

    private void Fail(string detail) => scene.History.Fail(Check.NoRecordSkipped, $"{read.Reader} {detail}");
}
