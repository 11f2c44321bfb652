using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Decisions;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.Metadata;

/// <summary>The restart lease, and the registration of a broker that returns.</summary>
public class BrokerRestartTests
{
    private static readonly NodeId One = new(1);
    private static readonly NodeId Two = new(2);

    private readonly Controller _controller = new(brokers: 2);

    [Fact]
    public void One_broker_holds_the_lease_until_it_registers_again()
    {
        Assert.True(Grant(One).Succeeded);
        Assert.True(Grant(One).Succeeded);
        Assert.Equal(
            new(ErrorCode.PolicyViolation, "broker 1 holds the restart lease, and may stop at any time"),
            Grant(Two)
        );

        Register(2);
        Fence(One);
        Assert.False(Grant(Two).Succeeded);

        Register(1);
        Assert.True(Grant(Two).Succeeded);
    }

    [Fact]
    public void The_lease_ends_with_its_expiry_and_with_the_removal_of_its_holder()
    {
        Grant(One);
        Assert.Equal(One, _controller.Run(RestartLease.End(_controller.Image)));
        Assert.Empty(RestartLease.End(_controller.Image).Records);

        Grant(Two);
        _controller.Run(_controller.Machine.DecideUnregisterBroker(Two));

        Assert.Equal(ErrorCode.BrokerIdNotRegistered, Grant(Two).Error);
        Assert.True(Grant(One).Succeeded);
    }

    [Fact]
    public void Only_the_broker_in_maintenance_mode_gets_the_lease()
    {
        _controller.Run<int>(
            new([new SetBrokerConfigsRecord(Two, [new(OperationsConfigs.MaintenanceMode, "true")])], 0)
        );

        Assert.Equal("broker 2 is in maintenance mode, and may stop at any time", Grant(One).Message);
        Assert.True(Grant(Two).Succeeded);
    }

    [Fact]
    public void A_snapshot_keeps_the_lease_and_the_replaced_directories()
    {
        Replace(1, uuid: 7);
        Grant(Two);
        var restored = new MetadataMachine(_controller.Lookup);

        restored.Restore(Controller.Snapshot(_controller.Image));

        Assert.Equal(Two, restored.Image.RestartLeaseHolder);
        Assert.Equal(
            KeyValuePair.Create(Controller.Broker(1).NodeUuid, One),
            Assert.Single(restored.Image.ReplacedDirectories)
        );
    }

    [Fact]
    public void No_replaced_directory_takes_its_id_back_until_the_broker_is_unregistered()
    {
        Replace(1, uuid: 7);
        Replace(1, uuid: 8);
        Replace(2, uuid: 7);
        Fence(One);

        Assert.All([0, 7], uuid => Assert.Equal(ErrorCode.InvalidRegistration, Register(1, uuid).Error));
        Assert.True(Register(1, uuid: 8).Succeeded);

        _controller.Run(_controller.Machine.DecideUnregisterBroker(One));

        Assert.True(Register(1).Succeeded);
        Assert.Equal([Two], _controller.Image.ReplacedDirectories.Values);
    }

    private MetadataResult Grant(NodeId broker) => _controller.Run(RestartLease.Grant(_controller.Image, broker));

    private void Fence(NodeId broker) => _controller.Run(_controller.Machine.DecideFenceBroker(broker, fenced: true));

    private MetadataResult Register(int id, int uuid = 0) =>
        _controller.Run(_controller.Machine.DecideRegisterBroker(Controller.Broker(id, uuid: uuid)));

    private void Replace(int id, int uuid)
    {
        Fence(new(id));
        Assert.True(Register(id, uuid).Succeeded);
    }
}
