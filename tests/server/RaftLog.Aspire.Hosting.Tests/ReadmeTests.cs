using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RaftLog.Aspire.Hosting.Tests;

/// <summary>
/// Compiles the code in the package's README, verbatim. <see cref="AppHostTests"/> runs the same calls.
/// </summary>
public sealed class ReadmeTests
{
    [Fact]
    public void Code_for_a_program_works()
    {
        var builder = Host.CreateApplicationBuilder(["--ConnectionStrings:kafka=localhost:9092"]);

        builder
            .Services.AddRaftLog(builder.Configuration.GetSection("ConnectionStrings:kafka"))
            .AddProducer<string, string>();

        using var host = builder.Build();
        Assert.NotNull(host);
    }

    [Fact]
    public void The_readme_shows_no_other_code() =>
        ReadmeCode.AssertRuns(
            "clients/RaftLog.Aspire.Hosting/README.md",
            "tests/server/RaftLog.Aspire.Hosting.Tests/ReadmeTests.cs"
        );
}
