using Microsoft.EntityFrameworkCore;
using RaftLog.Client.EntityFrameworkCore;

namespace RaftLog.Client.Tests.EntityFrameworkCore;

internal sealed class Shop(DbContextOptions<Shop> options) : DbContext(options)
{
    internal DbSet<Effect> Effects => Set<Effect>();

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.Entity<Effect>();
        modelBuilder.AddOutboxTables().AddInboxTable();
    }
}

/// <summary>A row that shows one execution of a handler.</summary>
internal sealed class Effect
{
    public int Id { get; set; }

    public required string Text { get; set; }
}
