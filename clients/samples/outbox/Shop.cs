using Microsoft.EntityFrameworkCore;
using RaftLog.Client.EntityFrameworkCore;

namespace Outbox;

/// <summary>The service's database, with the tables of the outbox and the inbox.</summary>
internal sealed class Shop(DbContextOptions<Shop> options) : DbContext(options)
{
    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.Entity<Order>().ToTable(table => table.HasCheckConstraint("InStock", "Item <> 'a unicorn'"));
        modelBuilder.Entity<Invoice>();
        modelBuilder.AddOutboxTables().AddInboxTable();
    }
}

internal sealed class Order
{
    public int Id { get; set; }

    public required string Item { get; set; }
}

internal sealed class Invoice
{
    public int Id { get; set; }

    public required string Text { get; set; }
}
