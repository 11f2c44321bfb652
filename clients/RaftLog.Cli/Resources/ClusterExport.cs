using RaftLog.Cli.Status;
using RaftLog.Client.Admin;

namespace RaftLog.Cli.Resources;

/// <summary><c>raftlog cluster export</c></summary>
internal sealed class ClusterExport : Verb
{
    private readonly Option<ResourceKind[][]> _only = ClusterResources.OnlyOption();

    public ClusterExport()
        : base(
            "export",
            "Print the topics, configs, users, ACLs and quotas as a YAML file for 'cluster apply'.\nIt has no passwords, records or offsets.",
            "raftlog cluster export > cluster.yaml",
            "raftlog cluster export --only users,acls,quotas > access.yaml"
        ) => Add(_only);

    internal override async Task RunAsync(Invocation run)
    {
        var admin = await run.ConnectAdminAsync();
        var staleness = await CurrentMetadata.FindStalenessAsync(admin, waitsForQuorum: true, run.Token);
        var live = new LiveResources(run, admin);
        var resources = await live.ReadAsync(ClusterResources.KindsOf(run, _only));
        if (staleness is not null)
        {
            resources = resources with { AreTopicsIncomplete = resources.Topics is not null };
            run.Terminal.WriteLines($"Warning: {staleness} The file may lack recent changes.");
        }
        else if (resources.Topics is not null && await MayHideTopicsAsync(admin, run.Token))
        {
            resources = resources with { AreTopicsIncomplete = true };
            run.Terminal.WriteLines(
                "Warning: topics may be missing, because this user lacks Describe on some topic names. 'cluster apply --prune' deletes no topic with this file."
            );
        }

        run.Terminal.WriteInfo(
            live.Unsupported.Select(static each =>
                $"The section {ResourceFile.KeyOf(each.Key)} is left out: {each.Value}"
            )
        );
        if (live.Secrets.Count > 0)
            run.Terminal.WriteLines(
                $"Warning: these secret configs are left out: {string.Join(", ", live.Secrets.Distinct())}."
            );
        if (!run.Output.IsHumanReadable)
        {
            run.Output.Item(ClusterResources.Kind, resources.ToRow());
            return;
        }

        YamlResult.Write(run.Output.Raw, resources.ToRow());
        run.Output.Flush();
    }

    private static async Task<bool> MayHideTopicsAsync(AdminClient admin, CancellationToken ct) =>
        await HiddenTopics.FindAsync(new(admin.Client), ["*"], static name => !ClusterResources.IsReserved(name), ct)
            is not [];
}
