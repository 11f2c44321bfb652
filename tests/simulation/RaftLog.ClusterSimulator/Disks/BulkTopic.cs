using System.Globalization;
using System.Text;
using RaftLog.ClusterSimulator.Clients;
using RaftLog.Records;

namespace RaftLog.ClusterSimulator.Disks;

/// <summary>Writes numbered records to one partition, and checks that only permitted records are missing.</summary>
/// <remarks>Without a number of <c>keys</c>, every record has a new key.</remarks>
internal sealed class BulkTopic(KafkaClient client, string name, int recordBytes, int? keys = null)
{
    private readonly Dictionary<int, (long Offset, int Number)> _latest = [];
    private readonly HashSet<long> _released = [];
    private readonly List<int> _keyOfNumber = [];

    internal TopicPartition Partition { get; } = new(name, 0);

    /// <summary>The offset after the last acknowledged record.</summary>
    internal long End { get; private set; }

    /// <summary>The size of the acknowledged records.</summary>
    internal long WrittenBytes { get; private set; }

    internal bool IsDeleted { get; set; }

    /// <summary>Sends one record once. Returns true if it is acknowledged.</summary>
    internal async Task<bool> TryWriteAsync()
    {
        var number = _keyOfNumber.Count;
        var key = keys is { } count ? client.World.Random.Next(count) : number;
        _keyOfNumber.Add(key);
        var batch = new RecordBatchBuilder(RecordBatchOptions.Plain);
        batch.Append(
            client.Time.GetUtcNow().ToUnixTimeMilliseconds(),
            Encoding.UTF8.GetBytes($"{key}"),
            Encoding.UTF8.GetBytes($"{number}".PadRight(recordBytes))
        );
        var response = await client.SendAsync<ProduceResponse>(Partition, Batches.Produce(client, Partition, batch), 9);
        if (response.Error() != ErrorCode.None)
            return false;
        var offset = response!.Responses[0].PartitionResponses[0].BaseOffset;
        (_latest[key], End, WrittenBytes) = ((offset, number), offset + 1, WrittenBytes + recordBytes);
        return true;
    }

    /// <summary>Notes records that the advice has named as lost.</summary>
    internal void Release(IEnumerable<long> offsets) => _released.UnionWith(offsets);

    internal void ReleaseAll() => Release(_latest.Values.Select(static each => each.Offset));

    /// <summary>Requires each key's last acknowledged value, or a later one whose response was lost.</summary>
    internal async Task CheckAsync()
    {
        if (IsDeleted)
            return;
        var reader = new PartitionReader(client, Partition, PartitionReader.Earliest);
        var stored = new Dictionary<int, int>();
        foreach (var record in await reader.ReadAsync(TimeSpan.FromMinutes(3)) ?? [])
        {
            var number = int.Parse(record.Value, CultureInfo.InvariantCulture);
            stored[_keyOfNumber[number]] = number;
        }

        foreach (var (key, (offset, number)) in _latest)
        {
            if (!_released.Contains(offset) && stored.GetValueOrDefault(key, -1) < number)
                client.World.Fail("AdviceLosesOnlyWhatItNames", $"{Partition} lacks offset {offset}");
        }
    }
}
