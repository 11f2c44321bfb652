using RaftLog.Chaos.Clusters;

namespace RaftLog.Chaos.Releases;

/// <summary>Records a release's fixtures: one of a standalone broker, and one of three brokers.</summary>
/// <param name="broker">The release's broker.</param>
/// <param name="formatLevel">The release's highest format level.</param>
/// <param name="folder">The folder for the fixtures.</param>
/// <param name="verdict">Collects the check results.</param>
internal sealed class FixtureRecorder(string broker, int formatLevel, string folder, Verdict verdict)
{
    private const string LastTopic = "late-records";
    private const int LastRecords = 10;

    internal async Task RunAsync()
    {
        Directory.CreateDirectory(folder);
        await RecordAsync("standalone", brokers: 1);
        await RecordAsync("cluster", brokers: 3);
    }

    private async Task RecordAsync(string name, short brokers)
    {
        using var cluster = new ReleaseCluster(broker, formatLevel, brokers);
        var processes = cluster.Processes;
        await cluster.StartWithSampleDataAsync();
        await using (var access = cluster.Connect())
            await CrashAsync(processes, access, new SampleData(access, formatLevel, brokers));
        var fixture = new Fixture(Path.Combine(folder, name), formatLevel, DateTimeOffset.UtcNow, []);
        fixture.Pack(processes.Work);

        await processes.StartAllAsync();
        await using var reopened = cluster.Connect();
        var lastRecords = (await reopened.ReadAsync(LastTopic)).Count;
        verdict.Check(
            $"{name}: the release recovers its last records",
            lastRecords == 2 * LastRecords,
            $"{lastRecords}"
        );
        (fixture with { Expected = await new Inventory(reopened, formatLevel).TakeAsync() }).SaveInventory();
    }

    /// <summary>Writes the last records. The third broker then shuts down cleanly, and the others are killed.</summary>
    private async Task CrashAsync(ChaosCluster processes, ClusterAccess access, SampleData data)
    {
        // One fixture has the metadata in a snapshot, and the other in its log.
        if (processes.Count == 1)
            await data.RollMetadataLogAsync();
        if (formatLevel >= FormatLevel.Tiering)
            await access.BackUpAsync();
        if (formatLevel >= FormatLevel.Transactions)
            await data.OpenTransactionAsync();
        await data.CreateAsync(LastTopic, 1);
        await data.SendAsync(LastTopic, 1, LastRecords);
        if (processes.Count == 3)
            await processes.StopAsync(2);

        var replica = Directory.GetDirectories(processes.DataDir(0), $"{LastTopic}-*").Single();
        var before = Directory.GetFiles(replica).ToDictionary(static file => file, File.ReadAllBytes);
        await data.SendAsync(LastTopic, 1, LastRecords);
        processes.Kill(processes.Running);

        // As after a power loss, the segment lacks the writes that only the write-ahead log has made durable.
        if (formatLevel >= FormatLevel.Tiering && processes.Count == 1)
        {
            foreach (var (file, content) in before)
                await File.WriteAllBytesAsync(file, content);
        }
    }
}
