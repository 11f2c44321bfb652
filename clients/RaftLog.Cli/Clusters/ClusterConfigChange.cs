using RaftLog.Cli.Topics;

namespace RaftLog.Cli.Clusters;

/// <summary>Base class of <c>cluster config set</c> and <c>unset</c>. The configs change atomically.</summary>
internal abstract class ClusterConfigChange(string name, string description, params string[] examples)
    : ClusterConfigVerb(name, description, examples)
{
    private const string Kind = "BrokerConfigChange";

    internal sealed override async Task RunAsync(Invocation run)
    {
        var (broker, changes) = (BrokerOf(run), ChangesOf(run));
        var configs = await DescribeAsync(run);
        foreach (var config in changes.Keys)
        {
            // Apache Kafka stores a misspelt name without an error. It lists throttles and listener configs only once
            // they are set.
            if (
                !configs.Contains(config)
                && !config.EndsWith(".throttled.rate", StringComparison.Ordinal)
                && !config.StartsWith("listener.name.", StringComparison.Ordinal)
            )
                throw UnknownConfigError(config, configs.Select(static known => known.Key));
            if (
                configs[config]
                    .Any(static each =>
                        each.Config is { IsReadOnly: true, Source: not (ConfigSource.Broker or ConfigSource.Cluster) }
                    )
            )
                throw new CliException(
                    ExitCode.UsageError,
                    "Nothing was changed.",
                    $"{config} is static, so it cannot change at run time.",
                    DynamicSynonymOf(config) is { } dynamic
                        ? $"Use {dynamic} instead."
                        : "Change the brokers' configuration file, and restart them one at a time."
                );
            run.Terminal.WriteInfo(
                configs[config]
                    .Where(each => broker is null && each.Config.IsOverridden)
                    .Select(each =>
                        run.WithConnectionFlags(
                            $"Broker {each.Broker} keeps its override of {config}. To remove it: raftlog cluster config unset {config} --broker {each.Broker}"
                        )
                    )
            );
        }

        var rows = changes.Select(change =>
            RowOf(
                change,
                configs[change.Key]
                    .Select(static each => each.Config)
                    .OrderBy(static config => config.IsOverridden)
                    .FirstOrDefault()
            )
        );
        var what =
            $"{DisplayFormat.Count(changes.Count, "config")} of {(broker is null ? "all brokers" : $"broker {broker}")}";
        var mayDelete = RetentionChange.DefaultsMayDelete(changes.Keys);
        var all = new PlannedChange(
            mayDelete
                ? $"change {what}, which may permanently delete records of every topic that uses the default"
                : $"change {what}",
            $"Changed {what}.",
            new Row { { "broker", broker }, { "configs", Cell.Table(rows) } },
            () => AlterAsync(run, broker, changes)
        );
        await run.ConfirmIfNeededAndApplyAsync(Kind, all, mayDelete);
    }

    /// <summary>Returns the new values by name. Null removes the dynamic value.</summary>
    protected abstract Dictionary<string, string?> ChangesOf(Invocation run);

    /// <summary>Returns, for example, <c>log.retention.ms</c> for <c>log.retention.hours</c>.</summary>
    private static string? DynamicSynonymOf(string config) =>
        Configs.TopicConfigs.Registry.FindByBrokerSynonym(config)?.Synonyms[0].BrokerName is { } first
        && first != config
            ? first
            : null;

    private static async Task AlterAsync(Invocation run, int? broker, Dictionary<string, string?> changes)
    {
        try
        {
            await (await run.ConnectAdminAsync()).AlterBrokerConfigAsync(broker, changes, run.Token);
        }
        catch (RaftLogException e) when (e.ErrorCode is ErrorCode.InvalidConfig or ErrorCode.InvalidRequest)
        {
            var failure = Failures.Translate(e);
            throw new CliException(
                failure.ExitCode,
                failure.Message,
                failure.Reason,
                "Correct the value. List the current values: raftlog cluster config get --all"
            )
            {
                Code = failure.Code,
            };
        }
    }

    private static Row RowOf(KeyValuePair<string, string?> change, ConfigValue before) =>
        new()
        {
            { "name", change.Key },
            { "before", before.Value },
            {
                "after",
                before.IsSensitive || change.Key.StartsWith("listener.name.", StringComparison.Ordinal)
                    ? default(Cell).WithText("(hidden)")
                    : ((Cell)change.Value).WithText(change.Value ?? "(inherited)")
            },
        };
}
