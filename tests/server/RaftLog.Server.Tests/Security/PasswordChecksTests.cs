using System.Collections.Concurrent;
using System.Net;
using RaftLog.Server.Security.Authentication;

namespace RaftLog.Server.Tests.Security;

/// <summary>The scheduling order of password checks, with a concurrency of one.</summary>
public sealed class PasswordChecksTests : IDisposable
{
    private static readonly IPAddress Flooding = IPAddress.Parse("192.0.2.1");
    private static readonly IPAddress Other = IPAddress.Parse("192.0.2.2");

    private readonly PasswordChecks _checks = new(concurrency: 1);
    private readonly ManualResetEventSlim _firstMayEnd = new();
    private readonly ConcurrentQueue<string> _checked = [];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => _firstMayEnd.Dispose();

    [Fact]
    public async Task A_flood_from_one_address_delays_others_by_one_check()
    {
        var first = BeginLongCheck();
        Task<bool>[] flood = [.. Enumerable.Range(0, 20).Select(_ => CheckAsync("flood", Flooding))];
        var other = CheckAsync("other", Other);

        _firstMayEnd.Set();
        await Task.WhenAll(first, other);
        await Task.WhenAll(flood);

        Assert.Equal(["first", "other", "flood"], _checked.Take(3));
        Assert.Equal(22, _checked.Count);
    }

    [Fact]
    public async Task A_client_that_has_left_is_not_checked()
    {
        using var gone = new CancellationTokenSource();
        var first = BeginLongCheck();
        var left = CheckAsync("left", Other, clientGone: gone.Token);

        await gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => left);
        _firstMayEnd.Set();
        await first;
        await CheckAsync("next", Other);

        Assert.Equal(["first", "next"], _checked);
    }

    [Fact]
    public async Task Reauthentication_does_not_wait_behind_initial_authentication()
    {
        var first = BeginLongCheck();
        var waiting = CheckAsync("new", Other);

        await CheckAsync("repeated", Flooding, isRepeated: true);
        _firstMayEnd.Set();
        await Task.WhenAll(first, waiting);

        Assert.Equal(["repeated", "first", "new"], _checked);
    }

    private Task<bool> BeginLongCheck() =>
        _checks.CheckAsync(
            Flooding,
            false,
            () =>
            {
                _firstMayEnd.Wait(Ct);
                return Note("first");
            },
            Ct
        );

    private Task<bool> CheckAsync(
        string name,
        IPAddress from,
        bool isRepeated = false,
        CancellationToken? clientGone = null
    ) => _checks.CheckAsync(from, isRepeated, () => Note(name), clientGone ?? Ct);

    private bool Note(string name)
    {
        _checked.Enqueue(name);
        return true;
    }
}
