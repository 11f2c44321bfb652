using System.ComponentModel.DataAnnotations.Schema;
using Microsoft.EntityFrameworkCore;
using RaftLog.Client.EntityFrameworkCore;

namespace RaftLog.Snippets.Outbox;

/// <summary>The context that the fragments of the outbox's README use.</summary>
public sealed class Shop(DbContextOptions<Shop> options) : DbContext(options)
{
    protected override void OnModelCreating(ModelBuilder modelBuilder) =>
        modelBuilder.AddOutboxTables().Entity<Order>();
}

public sealed class Order
{
    public int Id { get; set; }

    public required string Item { get; set; }

    [NotMapped]
    public Queue<string> Events { get; } = [];
}
