using RaftLog.Server.Hosting;

namespace RaftLog.Server.Tests.Integration;

public sealed class OpenSslTests
{
    [Fact]
    public void A_missing_library_fails_startup_and_names_the_package()
    {
        var failure = Assert.Throws<BrokerStartException>(static () => OpenSsl.Load(static _ => false));

        Assert.Contains("libssl3", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_older_version_that_the_runtime_supports_is_accepted() =>
        Assert.Null(Record.Exception(static () => OpenSsl.Load(static name => name == "libssl.so.1.1")));
}
