using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Server.CoordinatorRuntime.Groups;

namespace RaftLog.Server.Tests.CoordinatorRuntime.Groups;

public sealed class SharedTopicViewTests
{
    /// <summary>
    /// Groups re-resolve regex subscriptions only when the view changes, and the matches depend on ACLs.
    /// </summary>
    [Fact]
    public async Task An_ACL_change_alone_creates_a_new_view()
    {
        var cluster = new TestClusterMetadata();
        cluster.CreateOn("t", [1]);
        var views = new SharedTopicView();
        var before = views.Of(cluster.Image);
        Assert.Same(before, views.Of(cluster.Image));

        var rule = new StandardAcl(
            "User:anna",
            AclResource.Topic,
            AclPattern.Literal,
            "t",
            "*",
            AclOperation.Read,
            AclPermission.Allow
        );
        await cluster.DecideAsync(machine => machine.DecideCreateAcls([rule]), TestContext.Current.CancellationToken);

        Assert.NotSame(before, views.Of(cluster.Image));
    }
}
