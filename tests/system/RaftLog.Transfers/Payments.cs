using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RaftLog.Transfers;

/// <summary>Makes transfers until every account has its number. One in twenty is saved, and then rolled back.</summary>
internal sealed class Payments(IServiceProvider services, int transfersPerAccount) : BackgroundService
{
    private const int Writers = 2;

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(
            Enumerable.Range(0, Writers).Select(_ => Task.Run(() => WriteAsync(stoppingToken), stoppingToken))
        );

    private async Task WriteAsync(CancellationToken ct)
    {
        for (var open = Enumerable.Range(1, Bank.Accounts).ToList(); open.Count > 0; )
        {
            var account = open[Random.Shared.Next(open.Count)];
            await using var scope = services.CreateAsyncScope();
            var bank = scope.ServiceProvider.GetRequiredService<Bank>();
            var attempt = bank
                .Database.CreateExecutionStrategy()
                .ExecuteAsync(() => TryTransferAsync(bank, account, ct));

            // Like a request that fails, a transfer may or may not be committed after an outage.
            await ((Task)attempt).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ct.ThrowIfCancellationRequested();
            if (attempt is { IsCompletedSuccessfully: true, Result: false })
                open.Remove(account);
        }
    }

    /// <summary>Returns false if the account is complete. Its row lock orders its transfers.</summary>
    private async Task<bool> TryTransferAsync(Bank bank, int account, CancellationToken ct)
    {
        bank.ChangeTracker.Clear();
        await using var transaction = await bank.Database.BeginTransactionAsync(ct);
        var updated = await bank.Set<Account>()
            .Where(each => each.Id == account && each.Transfers < transfersPerAccount)
            .ExecuteUpdateAsync(
                static set => set.SetProperty(static each => each.Transfers, static each => each.Transfers + 1),
                ct
            );
        if (updated == 0)
            return false;
        var token = Guid.NewGuid().ToString();
        bank.Add(new Transfer { Account = account, Token = token });
        await bank.AddRecordAsync("transfers", account, token, ct: ct);
        await bank.SaveChangesAsync(ct);
        if (Random.Shared.Next(20) > 0)
            await transaction.CommitAsync(ct);
        return true;
    }
}
