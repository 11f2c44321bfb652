using RaftLog.Admin.Health;
using RaftLog.Admin.Models;
using RaftLog.ClusterSimulator.Brokers;
using RaftLog.ClusterSimulator.Claims;
using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Configs;
using RaftLog.Server.Configuration;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Node;
using RaftLog.Storage.Objects;

namespace RaftLog.ClusterSimulator.Disks;

/// <summary>
/// Fills some or all volumes with one kind of holder. Following the brokers' advice must then restore writes without a
/// restart, and lose only the records that the advice names (ADR 0042).
/// </summary>
internal sealed class DiskModel
{
    private const long VolumeBytes = 16 << 20;
    private const int VolumeInodes = 600;
    private const int RecordBytes = 32 << 10;
    private const string Workers = "workers";

    private readonly World _world;
    private readonly DiskFilling _filling;
    private readonly SimulatedCluster _cluster;
    private readonly List<Machine> _small;
    private readonly AdminClient _admin;
    private readonly BulkTopic _bulk;
    private readonly BulkTopic _probe;
    private readonly DiskOperator _operator;
    private bool _isStoreDown;
    private bool _haveWorkersStarted;

    internal DiskModel(World world, DiskFilling filling)
    {
        (_world, _filling) = (world, filling);
        var bucket = new MemoryObjectStore();
        _cluster = new(world, filling == DiskFilling.Quarantine || world.Random.Chance(0.7) ? 3 : 1, Configure)
        {
            OpenStore = process => new StoreLink(bucket, process, () => _isStoreDown ? null : world.RandomTime(1, 20)),
        };
        _small = [.. world.Shuffled(_cluster.Machines).Take(1 + world.Random.Next(_cluster.Seeds))];
        var producer = new KafkaClient(_cluster, "producer");

        // Between a fifth and three fifths of a small volume are live.
        var keys = HasSupersededRecords ? (int?)((20 + world.Random.Next(40)) * VolumeBytes / 100 / RecordBytes) : null;
        _bulk = new(producer, "bulk", filling == DiskFilling.SmallSegments ? 100 : RecordBytes, keys);
        _probe = new(producer, "probe", recordBytes: 10);
        _admin = new(new KafkaClient(_cluster, "operator"));
        _operator = new(_admin, _bulk, ActOutside);
    }

    private bool HasSupersededRecords =>
        _filling is DiskFilling.SupersededRecords or DiskFilling.YoungSupersededRecords or DiskFilling.PausedCleaner;

    /// <summary>The holder that the first advice must name; null if the brokers may need no advice.</summary>
    private DiskHolderKind? ExpectedHolder =>
        _filling switch
        {
            DiskFilling.Records or DiskFilling.SmallSegments => DiskHolderKind.RetainedRecords,
            DiskFilling.YoungSupersededRecords or DiskFilling.PausedCleaner => DiskHolderKind.UncompactedRecords,
            DiskFilling.WaitingJobs or DiskFilling.AbandonedJobs => DiskHolderKind.UnfinishedJobs,
            DiskFilling.StoreOutage => DiskHolderKind.AwaitingUpload,
            DiskFilling.OtherProgram or DiskFilling.OtherProgramsInodes => DiskHolderKind.OtherPrograms,
            _ => null,
        };

    internal async Task RunAsync()
    {
        _world.Count($"filling {_filling}", $"{_small.Count} of {_cluster.Seeds} volumes");
        await StartAsync();
        await FillAsync();

        // The account lags by a few seconds.
        await _world.DelayAsync(TimeSpan.FromSeconds(6));
        await _operator.RestoreWritesAsync(_probe);
        if (ExpectedHolder is { } kind && _operator.Advised.FirstOrDefault() != DiskAdvice.NameOf(kind))
            _world.Fail("AccountNamesTheHolder", $"{kind} expected, not {string.Join(", ", _operator.Advised)}");
        await _bulk.CheckAsync();
        await _probe.CheckAsync();
    }

    private void Configure(BrokerOptions options)
    {
        options.Tiering.Url = _filling == DiskFilling.StoreOutage ? StoreLink.Url : null;
        options.Groups[BrokerConfigs.OffsetsTopicNumPartitions] = "1";
    }

    private IEnumerable<(string, string)> BulkConfigs()
    {
        // A compacted topic keeps the default segment size, which exceeds the volume.
        var isCompacted = HasSupersededRecords || _filling == DiskFilling.LiveKeys;
        yield return isCompacted ? ("cleanup.policy", "compact") : ("segment.bytes", $"{1 << 20}");
        if (_filling == DiskFilling.SupersededRecords)
            yield return ("min.cleanable.dirty.ratio", "1");
        if (_filling == DiskFilling.YoungSupersededRecords)
            yield return ("min.compaction.lag.ms", "3600000");
        if (_filling is DiskFilling.WaitingJobs or DiskFilling.AbandonedJobs)
            yield return ("share.retention.policy", "wait");
        if (_filling == DiskFilling.SmallSegments)
            yield return ("segment.ms", "1");
    }

    private async Task StartAsync()
    {
        foreach (var machine in _cluster.Machines)
            (machine.Disk.CapacityBytes, machine.Disk.CapacityInodes) = _small.Contains(machine)
                ? (VolumeBytes, VolumeInodes)
                : (16 * VolumeBytes, 16 * VolumeInodes);
        await Task.WhenAll(_cluster.Machines.Select(static machine => machine.Start().Started));
        await _admin.CreateTopicAsync(_probe.Partition.Topic, 1, _cluster.Seeds);
        await _admin.CreateTopicAsync(_bulk.Partition.Topic, 1, _cluster.Seeds, BulkConfigs());
        if (_filling is DiskFilling.WaitingJobs or DiskFilling.AbandonedJobs)
            await _admin.SeekQueueToStartAsync(Workers, _bulk.Partition.Topic, 1);
        if (_filling == DiskFilling.PausedCleaner)
            await _admin.SetConfigAsync(ConfigResourceType.Broker, "", "log.cleaner.threads", "0");
        await _operator.RestoreWritesAsync(_probe);
        _isStoreDown = _filling == DiskFilling.StoreOutage;
    }

    private async Task FillAsync()
    {
        switch (_filling)
        {
            case DiskFilling.Quarantine:
                await WriteAsync(VolumeBytes * 6 / 10);
                await CorruptFirstSnapshotAsync(_small[0]);
                break;
            case DiskFilling.OtherProgram:
                await WriteAsync(VolumeBytes / 4);
                await CommitBesideOtherProgramAsync();
                break;
            case DiskFilling.OtherProgramsInodes:
                await WriteAsync(VolumeBytes / 4);
                _small.ForEach(static machine => machine.Disk.ForeignInodes = VolumeInodes);
                break;
            case DiskFilling.SupersededRecords:
                while (_bulk.WrittenBytes < 2 * VolumeBytes)
                {
                    await WriteAsync(2 * VolumeBytes);
                    await _operator.RestoreWritesAsync(_probe);
                }

                break;
            default:
                // The other brokers may go on without the full ones.
                await WriteAsync(_filling == DiskFilling.SmallSegments ? 100 * VolumeInodes / 3 : 5 * VolumeBytes / 4);
                break;
        }
    }

    /// <summary>Writes until the topic has the size, or until writes have failed for two seconds.</summary>
    private async Task WriteAsync(long bytes)
    {
        for (var acknowledgedAt = _world.Now; _bulk.WrittenBytes < bytes; )
        {
            if (await _bulk.TryWriteAsync())
                acknowledgedAt = _world.Now;
            else if (_world.Now - acknowledgedAt > TimeSpan.FromSeconds(2))
                return;
            await _world.DelayAsync(_world.RandomTime(2, 40));
        }
    }

    /// <summary>The commits exceed the disk reserve, so they continue only if compaction returns their space.</summary>
    private async Task CommitBesideOtherProgramAsync()
    {
        var metadata = new string('x', 2000);
        await _admin.CommitAsync("billing", _bulk.Partition, 0);
        for (var offset = 1; offset * metadata.Length < VolumeBytes / 16; offset++)
        {
            _small.ForEach(static machine => machine.Disk.ForeignBytes += machine.Disk.GetSpace().Free);
            using (var reserve = _small[0].Disk.Open(DiskReserve.Path, DiskOpenMode.Read))
                _world.Note($"commit {offset}, with a reserve of {reserve.Length} bytes");
            var commit = _admin.CommitAsync("billing", _bulk.Partition, offset, metadata);
            if (!await _world.UntilAsync(() => commit.IsCompleted, TimeSpan.FromSeconds(30)))
                _world.Fail("CommitsContinue", $"commit {offset}: {_admin.Client.LastError}");
        }

        _small.ForEach(static machine => machine.Disk.ForeignBytes += machine.Disk.GetSpace().Free);
    }

    private async Task CorruptFirstSnapshotAsync(Machine machine)
    {
        const int Trimmed = (1 << 20) / RecordBytes;
        _bulk.Release(Enumerable.Range(0, Trimmed).Select(static offset => (long)offset));
        await _admin.TrimAsync(_bulk.Partition, Trimmed);
        await _world.DelayAsync(TimeSpan.FromSeconds(2));
        await machine.StopAsync();
        var folder = machine.Disk.ListDirectories("").Single(name => name.StartsWith("bulk", StringComparison.Ordinal));
        var snapshot = machine
            .Disk.ListFiles(folder)
            .First(name => name.EndsWith(".snapshot", StringComparison.Ordinal));
        machine.Disk.FlipBit($"{folder}/{snapshot}", position: 40, bit: 0);
        await machine.Start().Started;
        if (
            !await _world.UntilAsync(
                () => machine.Disk.ListDirectories("").Contains("quarantine"),
                TimeSpan.FromMinutes(1)
            )
        )
            _world.Fail("ProceduresComplete", "the corrupt log is not quarantined");
    }

    private bool ActOutside(DiskShare holder)
    {
        if (Is(DiskHolderKind.OtherPrograms))
            _small.ForEach(static machine => (machine.Disk.ForeignBytes, machine.Disk.ForeignInodes) = (0, 0));
        else if (Is(DiskHolderKind.AwaitingUpload))
            _isStoreDown = false;
        else if (Is(DiskHolderKind.UnfinishedJobs) && _filling == DiskFilling.WaitingJobs)
            StartWorkers(holder);
        else if (holder.Command == $"raftlog topic delete {_bulk.Partition.Topic}" && HasSupersededRecords)
            _world.Count("deletion postponed"); // The live keys fit, so the brokers must manage without it.
        else if (Is(DiskHolderKind.RetainedRecords) && _filling == DiskFilling.Quarantine)
            _world.Count("trim postponed");
        else
            return false;
        return true;

        bool Is(DiskHolderKind kind) => holder.Kind == DiskAdvice.NameOf(kind);
    }

    private void StartWorkers(DiskShare holder)
    {
        if (!holder.Advice.Contains($"share group {Workers}", StringComparison.Ordinal))
            _world.Fail("AccountNamesTheHolder", holder.Advice);
        if (_haveWorkersStarted)
            return;
        _haveWorkersStarted = true;
        var worker = new QueueWorker(new(_cluster, "worker"), Workers, _bulk.Partition.Topic, new Ledger(_world))
        {
            WriteOutputs = jobs =>
            {
                _bulk.Release(jobs.Select(static job => job.Offset));
                return Task.CompletedTask;
            },
        };
        _world.Start(worker.RunAsync);
        if (holder.Advice.Contains("shorten the retention", StringComparison.Ordinal))
            _world.Start(() =>
                _admin.SetConfigAsync(ConfigResourceType.Topic, _bulk.Partition.Topic, "retention.ms", "1000")
            );
    }
}
