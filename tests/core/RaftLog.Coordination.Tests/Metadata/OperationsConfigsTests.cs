using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.Metadata;

public class OperationsConfigsTests
{
    private readonly Controller _controller = new(brokers: 3);

    [Fact]
    public void Only_one_broker_enters_maintenance_mode_even_within_one_request()
    {
        Assert.Equal(
            [ErrorCode.None, ErrorCode.PolicyViolation],
            Set(OperationsConfigs.MaintenanceMode, " TRUE ", "1", "2")
        );
        Assert.Equal(
            [ErrorCode.PolicyViolation, ErrorCode.None],
            Set(OperationsConfigs.MaintenanceMode, "true", "3", "1")
        );

        Set(OperationsConfigs.MaintenanceMode, "false", "1");
        Set(OperationsConfigs.MaintenanceMode, "true", "3");

        Assert.Equal(3, _controller.Image.BrokerInMaintenance().Value);
    }

    [Theory]
    [InlineData(OperationsConfigs.MaintenanceMode, "")]
    [InlineData(OperationsConfigs.BalancerExclude, "")]
    [InlineData(OperationsConfigs.BalancerEnable, "1")]
    public void A_config_at_the_wrong_level_is_rejected(string name, string broker) =>
        Assert.Equal([ErrorCode.InvalidRequest], Set(name, "true", broker));

    private ErrorCode[] Set(string name, string value, params string[] brokers) =>
        [
            .. _controller
                .Run(
                    _controller.Machine.DecideIncrementalAlterConfigs(
                        [
                            .. brokers.Select(broker => new ResourceAlterations(
                                new(ConfigResourceType.Broker, broker),
                                [new(ConfigOperation.Set, name, value)]
                            )),
                        ],
                        validateOnly: false
                    )
                )
                .Select(static result => result.Error),
        ];
}
