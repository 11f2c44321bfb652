using RaftLog.Client.EntityFrameworkCore;

namespace RaftLog.OutboxLoads;

/// <summary>An outbox under test.</summary>
internal interface IOutbox
{
    void Register(HostApplicationBuilder builder);

    /// <summary>Commits an order's row and its record, as a request would.</summary>
    Task PlaceAsync(IServiceProvider scope, Order order);
}

internal sealed record Target(string ConnectionString, string BootstrapServers, string Topic);

/// <summary>The row, and the record's value as JSON. Wolverine's generated code needs a public type.</summary>
public sealed record Order(int Id, string Customer, string Text)
{
    internal static Order Of(int id) => new(id, $"customer-{id % 1000}", new string('x', 200));
}

/// <summary>The application's database.</summary>
public sealed class Shop(DbContextOptions<Shop> options) : DbContext(options)
{
    /// <inheritdoc/>
    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.Entity<Order>().Property(static each => each.Id).ValueGeneratedNever();
        modelBuilder.AddOutboxTables();
    }
}
