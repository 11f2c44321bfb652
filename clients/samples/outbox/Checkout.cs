using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RaftLog.Client.EntityFrameworkCore;

namespace Outbox;

/// <summary>Places orders, as web requests would. The database rejects one, so its record is never published.</summary>
internal sealed class Checkout(IServiceScopeFactory scopes) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        foreach (var item in (string[])["one coffee", "a unicorn", "two teas"])
        {
            await using var request = scopes.CreateAsyncScope();
            var shop = request.ServiceProvider.GetRequiredService<Shop>();
            shop.Add(new Order { Item = item });
            await shop.AddRecordAsync("shop-orders", "ada", item, ct: stoppingToken);
            try
            {
                await shop.SaveChangesAsync(stoppingToken);
            }
            catch (DbUpdateException)
            {
                Console.WriteLine($"rolled back {item}");
            }
        }
    }
}
