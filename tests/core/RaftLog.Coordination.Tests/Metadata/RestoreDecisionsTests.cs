using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Decisions;

namespace RaftLog.Coordination.Tests.Metadata;

public class RestoreDecisionsTests
{
    private static readonly Guid Topic = Guid.Parse("11223344-5566-7788-99aa-bbccddeeff00");

    private readonly Controller _controller = new();

    public RestoreDecisionsTests()
    {
        _controller.Run(BackupDecisions.Begin(Image, "b"));
        _controller.Run(BackupDecisions.Revise(Image, Image.Backup!, Topic));
    }

    private MetadataImage Image => _controller.Machine.Image;

    [Fact]
    public void A_restored_topic_keeps_the_defaults_of_its_cluster_that_differ_here()
    {
        var defaults = RestoreDecisions.DefaultsOf(_controller.Lookup, Image).SetItem(TopicConfigs.RetentionMs, "-1");

        var result = Restore(MetadataImage.Empty, defaults);

        Assert.Equal([new(TopicConfigs.RetentionMs, "-1")], result.KeptDefaults);
        Assert.Equal(result.KeptDefaults, Image.TopicsById[Topic].Configs);
    }

    [Fact]
    public void An_inherited_local_retention_above_the_topics_retention_does_not_reject_the_restore()
    {
        var defaults = new Dictionary<string, string> { [TopicConfigs.LocalRetentionMs] = "6000" };

        Restore(MetadataImage.Empty, defaults, new KeyValuePair<string, string?>(TopicConfigs.RetentionMs, "1000"));

        Assert.Equal("1000", Image.TopicsById[Topic].Configs[TopicConfigs.LocalRetentionMs]);
    }

    [Fact]
    public void Only_the_partitions_in_the_backup_wait_for_its_plan()
    {
        Restore(MetadataImage.Empty, new Dictionary<string, string>());

        Assert.Equal(("plan", null), (Image.Backup!.PlanOf(Topic, 1), Image.Backup.PlanOf(Topic, 2)));
        Assert.Equal(["a"], Image.Backup.Sources);
    }

    [Fact]
    public void A_restored_user_does_not_override_the_bootstrap_administrator()
    {
        var source = MetadataImage.Empty with
        {
            Users = MetadataImage.Empty.Users.Add("admin", User("admin")).Add("billing", User("billing")),
        };

        Restore(source, new Dictionary<string, string>());

        Assert.Equal(["billing"], Image.Users.Keys);
    }

    [Fact]
    public void A_second_restore_keeps_both_earlier_audit_topics()
    {
        NewTopic Named(string name) =>
            new()
            {
                Name = name,
                Id = _controller.NextId(),
                Partitions = 1,
                ReplicationFactor = 1,
            };
        _controller.Run(_controller.Machine.DecideCreateTopics([Named("audit")], validateOnly: false));
        var order = new RestoreOrder(
            [Named("audit"), Named("audit.restored")],
            new Dictionary<string, string>(),
            "plan",
            []
        );

        _controller.Run(
            RestoreDecisions.RestoreCluster(
                _controller.Machine,
                _controller.Lookup,
                "a",
                MetadataImage.Empty,
                order,
                new("audit", null),
                []
            )
        );

        Assert.Equal(["audit", "audit.restored", "audit.restored-2"], Image.TopicsByName.Keys);
    }

    [Fact]
    public void A_controller_that_has_compared_an_outdated_revision_starts_no_history()
    {
        var seen = Image.Backup!;
        _controller.Run(BackupDecisions.Revise(Image, seen, Guid.AllBitsSet));

        Assert.False(_controller.Run(BackupDecisions.Renew(Image, seen, "c", Topic, 1, keepsOwnership: false)));
        Assert.True(_controller.Run(BackupDecisions.Renew(Image, Image.Backup!, "c", Topic, 1, keepsOwnership: false)));
        Assert.Equal(("c", "b"), (Image.Backup!.Id, Assert.Single(Image.Backup.Sources)));
    }

    private static UserImage User(string name) => new(name) { Sha512 = Controller.Credential(ScramMechanism.Sha512) };

    private RestoreResult Restore(
        MetadataImage source,
        IReadOnlyDictionary<string, string> defaults,
        params KeyValuePair<string, string?>[] configs
    )
    {
        var topic = new NewTopic
        {
            Name = "orders",
            Id = Topic,
            Partitions = 2,
            ReplicationFactor = 3,
            Configs = [.. configs],
        };
        var order = new RestoreOrder([topic], defaults, "plan", [(Topic, "a", Topic)]);
        var result = _controller.Run(
            RestoreDecisions.RestoreCluster(
                _controller.Machine,
                _controller.Lookup,
                "a",
                source,
                order,
                new(null, "admin"),
                []
            )
        );
        Assert.True(result.Result.Succeeded, result.Result.Message);
        return result;
    }
}
