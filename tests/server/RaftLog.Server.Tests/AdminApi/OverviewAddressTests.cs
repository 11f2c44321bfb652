using RaftLog.Server.AdminApi.Resources;

namespace RaftLog.Server.Tests.AdminApi;

/// <summary>The address that the console puts into commands to copy.</summary>
public sealed class OverviewAddressTests
{
    [Theory]
    [InlineData("localhost", "localhost:19092")]
    [InlineData("127.0.0.1", "localhost:19092")]
    [InlineData("2001:db8::1", "[2001:db8::1]:9094")]
    [InlineData("proxy.test", "raftlog-1:9092")]
    public void The_address_is_that_of_the_listener_on_the_requested_host(string host, string expected) =>
        Assert.Equal(
            expected,
            OverviewResource.AddressFor(
                host,
                [
                    new("a", "raftlog-1", 9092, "PLAINTEXT"),
                    new("b", "localhost", 19092, "PLAINTEXT"),
                    new("c", "2001:db8::1", 9094, "SSL"),
                ]
            )
        );
}
