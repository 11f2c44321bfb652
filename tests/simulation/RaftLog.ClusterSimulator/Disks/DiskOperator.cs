using System.Globalization;
using RaftLog.Admin.Health;
using RaftLog.Admin.Models;
using RaftLog.Admin.Text;
using RaftLog.ClusterSimulator.Clients;
using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Configs;

namespace RaftLog.ClusterSimulator.Disks;

/// <summary>An operator who does only what the brokers advise for the largest holder of a full disk.</summary>
/// <remarks>
/// <c>actsOutside</c> follows advice that no command covers, such as starting workers. If it returns false, the
/// operator runs the advice's command.
/// </remarks>
internal sealed class DiskOperator(AdminClient admin, BulkTopic bulk, Func<DiskShare, bool> actsOutside)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan TimeMax = TimeSpan.FromMinutes(5);

    private readonly World _world = admin.Client.World;
    private string _lastReport = "";

    /// <summary>The kinds of holder for which the operator got advice.</summary>
    internal List<string> Advised { get; } = [];

    /// <summary>Returns when no disk is full, every replica is in sync, and the probe is acknowledged.</summary>
    internal async Task RestoreWritesAsync(BulkTopic probe)
    {
        if (!await _world.UntilAsync(StepAsync, TimeMax, Interval))
            _world.Fail("AdviceRestoresWrites", _lastReport);

        async Task<bool> StepAsync()
        {
            if (await admin.Api.GetAsync<Overview>("overview") is not { } overview)
                return false;
            _lastReport = string.Join("; ", overview.Problems.Select(static each => $"{each.Message} {each.Advice}"));
            if (overview.Problems.FirstOrDefault(static each => each.Code == ProblemCodes.DiskFull) is not { } full)
                return overview.Problems.All(static each => each.Code == ProblemCodes.DiskLow)
                    && await probe.TryWriteAsync();
            var disks = await admin.Api.GetAsync<DiskList>("disks");
            if (disks?.Items.FirstOrDefault(each => each.Broker == full.Broker) is { Holders: [var largest, ..] } disk)
                await FollowAsync(disk.Broker, largest);
            return false;
        }
    }

    private async Task FollowAsync(int broker, DiskShare holder)
    {
        _world.Count($"advice for {holder.Kind}", $"broker {broker}: {holder}");
        Advised.Add(holder.Kind);
        if (actsOutside(holder) || holder.Command is null)
            return;
        switch (holder.Command.Split(' ')[1..])
        {
            case ["topic", "trim", var topic, "--before", "end"] when IsBulk(topic):
                bulk.ReleaseAll();
                await admin.TrimAsync(bulk.Partition, before: -1);
                break;
            case ["topic", "trim", var topic, "-p", "0", "--before", ['@', .. var offset]] when IsBulk(topic):
                await admin.TrimAsync(bulk.Partition, long.Parse(offset, CultureInfo.InvariantCulture));
                break;
            case ["topic", "delete", var topic] when IsBulk(topic):
                bulk.IsDeleted = true;
                await admin.TryDeleteTopicAsync(topic);
                break;
            case ["topic", "config", "set", var topic, var config]:
                await SetAsync(ConfigResourceType.Topic, topic, config);
                break;
            case ["cluster", "config", "set", var config]:
                await SetAsync(ConfigResourceType.Broker, "", config);
                break;
            default:
                _world.Fail("AdviceRestoresWrites", $"the operator cannot run {holder}");
                break;
        }
    }

    private bool IsBulk(string topic) => topic == bulk.Partition.Topic;

    private async Task SetAsync(ConfigResourceType type, string owner, string config)
    {
        var (name, value) = (config.Split('=')[0], config.Split('=')[1]);
        var response = await admin.SetConfigAsync(type, owner, name, Units.ToKafkaValue(name, value));
        if (response.Error() != ErrorCode.None)
            _world.Fail("AdviceRestoresWrites", $"{config} is rejected: {response.Responses[0].ErrorMessage}");
    }
}
