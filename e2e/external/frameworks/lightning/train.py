"""Fits a constant to 0, ..., 7 on two hosts. Only shared gradients give both the mean, 3.5."""

import socket

import lightning.pytorch as pl
import torch
from torch.utils.data import DataLoader


class Mean(pl.LightningModule):
    def __init__(self) -> None:
        super().__init__()
        self.value = torch.nn.Parameter(torch.zeros(1))

    def training_step(self, batch: torch.Tensor) -> torch.Tensor:
        return (self.value - batch).square().mean()

    def configure_optimizers(self) -> torch.optim.Optimizer:
        return torch.optim.SGD(self.parameters(), lr=0.25)


model = Mean()
trainer = pl.Trainer(
    accelerator="cpu",
    strategy="ddp",
    num_nodes=2,
    devices=1,
    max_epochs=20,
    logger=False,
    enable_progress_bar=False,
)
trainer.fit(model, DataLoader(torch.arange(8.0), batch_size=4))
where = f"rank {trainer.global_rank} of {trainer.world_size} on {socket.gethostname()}"
print(f"{where}: mean {model.value.item():.3f}", flush=True)
