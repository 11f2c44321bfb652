using System.Text;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Protocol;
using RaftLog.Server.Security;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Security;

public sealed class SecretReloadTests : IDisposable
{
    private const string First = "the first secret of the cluster";
    private const string Second = "the second secret of the cluster";
    private static readonly TimeSpan Overlap = TimeSpan.FromMinutes(15);

    private readonly string _file = Path.GetTempFileName();
    private readonly FakeTimeProvider _time = new();
    private readonly RecordedLog _log = new();

    public SecretReloadTests() => File.WriteAllText(_file, First);

    [Fact]
    public void The_previous_cluster_secret_is_valid_until_the_overlap_ends()
    {
        var (secret, changes) = (NewClusterSecret(), 0);
        using var watch = secret.Watch(() => changes++);

        Replace(Second + "\n");
        Assert.Equal([Second, First], Texts(secret));
        _time.Advance(Overlap - ReloadedSecret.WatchInterval);
        Assert.Equal([Second, First], Texts(secret));
        _time.Advance(ReloadedSecret.WatchInterval);

        Assert.Equal([Second], Texts(secret));
        Assert.Equal(2, changes);
    }

    [Fact]
    public void Many_quick_changes_keep_the_secret_that_the_other_brokers_have()
    {
        var secret = NewClusterSecret();
        using var watch = secret.Watch(static () => { });

        for (var change = 0; change < 20; change++)
            Replace($"{Second} {change}");

        Assert.Equal(($"{Second} 19", First, 8), (Texts(secret)[0], Texts(secret)[^1], secret.Valid.Length));
    }

    [Theory]
    [InlineData("")]
    [InlineData("short")]
    [InlineData(null)]
    public void An_unusable_file_changes_nothing_and_is_logged(string? content)
    {
        var secret = NewClusterSecret();
        using var watch = secret.Watch(static () => Assert.Fail("The secret has changed."));

        if (content is null)
            File.Delete(_file);
        else
            File.WriteAllText(_file, content);
        _time.Advance(2 * Overlap);

        Assert.Equal([First], Texts(secret));
        Assert.True(_log.HasMessage("Reload of a secret failed: cluster.secretFile"));
    }

    [Fact]
    public async Task Only_the_new_password_of_the_administrator_is_valid()
    {
        var file = new ReloadedSecret("passwordFile", _file, _log.CreateLogger("secrets"));
        using var watch = file.Watch(_time);
        using var bench = new AuthenticationHarness(administrator: new("admin", file));
        Assert.Equal(ErrorCode.None, await LogInAsync(First));

        Replace(Second);

        Assert.Equal(ErrorCode.None, await LogInAsync(Second));
        Assert.Equal(ErrorCode.SaslAuthenticationFailed, await LogInAsync(First));

        async Task<ErrorCode> LogInAsync(string password) =>
            (await AuthenticationHarness.LogInAsync(bench.NewLogin(), "admin", password)).Error;
    }

    public void Dispose()
    {
        File.Delete(_file);
        _log.Dispose();
    }

    private static string[] Texts(ClusterSecret secret) => [.. secret.Valid.Select(Encoding.UTF8.GetString)];

    private ClusterSecret NewClusterSecret() => new(_file, Overlap, _time, _log.CreateLogger("secrets"));

    private void Replace(string content)
    {
        File.WriteAllText(_file, content);
        _time.Advance(ReloadedSecret.WatchInterval);
    }
}
