using RaftLog.ClusterSimulator.Disks;

namespace RaftLog.ClusterSimulator.Tests;

public sealed class FullDiskTests
{
    public static TheoryData<string> Fillings => [.. Enum.GetNames<DiskFilling>()];

    [Theory]
    [MemberData(nameof(Fillings))]
    public Task Following_the_advice_restores_writes_and_loses_only_what_it_names(string filling) =>
        SimulateAsync(() => new DiskModel(CurrentWorld, Enum.Parse<DiskFilling>(filling)).RunAsync());

    [Fact]
    public Task A_broker_stops_cleanly_on_a_volume_that_another_program_has_filled() =>
        SimulateAsync(async () =>
        {
            const long VolumeBytes = 32 << 20;
            var cluster = new ScenarioCluster(seeds: 1);
            var disk = cluster.DiskOf(1);
            disk.CapacityBytes = VolumeBytes;
            var broker = await cluster.StartAsync(1);
            await EventuallyAsync(() => disk.FileExists(Storage.Node.DiskReserve.Path));

            // The other program also takes the space that closing the logs frees.
            disk.BeforeChange = (_, path) =>
            {
                if (path.StartsWith("recovery.checkpoint", StringComparison.Ordinal) && disk.ForeignBytes == 0)
                    disk.ForeignBytes = VolumeBytes - disk.UsedBytes;
            };
            await cluster.StopAsync(1);

            Assert.True(broker.Completion.IsCompletedSuccessfully);
            Assert.True(disk.Counters.FullWrites > 0);
        });
}
